#!/usr/bin/env bash
# Runs the tests of the charts and the images, as root. They get a network, mounts and processes of their own. So
# nothing else reaches a pod that listens on every address, and nothing outlasts them.
# Usage: run.sh FOLDER_OF_PROGRAMS [options of pytest]
set -euo pipefail
programs=$(realpath "$1")
# shellcheck source=tests/tools/environment.sh
source "$(dirname "$0")/../tools/environment.sh"

if [ $$ != 1 ]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  # PostgreSQL runs as another user.
  chmod 755 "$work"
  TMPDIR=$work unshare --net --pid --mount-proc --kill-child "$0" "$@"
  exit
fi

umask 022
ip link set lo up
# `ip netns` and Buildah write there.
mount -t tmpfs tmpfs /run
CHARTER_TEST_PROGRAMS=$programs "$programs/charter-services" --folder "$TMPDIR/services" run -- \
  python-for-charts -B -m pytest --quiet --tb=short -p no:cacheprovider "$(dirname "$0")" "${@:2}"
