#!/usr/bin/env bash
# Upgrades two servers of the previous release under load, one at a time, and then restores a backup of that release.
# No check may be answered wrongly, no acknowledged command may be lost, and no ready server may refuse a list.
# It needs `psql`, and a Python with httpx: `python-with-clients` from `make setup`, or CHARTER_TEST_PYTHON.
# Usage: charter-services run -- tests/compat/rolling-upgrade.sh OLD_PROGRAM NEW_PROGRAM
set -euo pipefail
if [[ $# != 2 || ! -x $1 || ! -x $2 || -z ${CHARTER_TEST_POSTGRES_URL:-} || -z ${CHARTER_TEST_NATS_URL:-} ]]; then
  sed -n 's/^# Usage/Usage/p' "$0" >&2
  exit 2
fi
old=$(realpath "$1")
new=$(realpath "$2")
cd "$(dirname "$0")/../.."
export PATH=$PWD/target/tools/bin:$PATH

scratch=$(mktemp -d)
# Python looks beside a script first, so this copy of the check imports this SDK whatever else is installed.
cp -r sdks/python/src/charter_sdk "$scratch"
cp tests/fleet/*.py tests/compat/rolling_upgrade/{*.py,catalog.yaml} "$scratch"

# The check takes this shell's place, so that signals reach it. It removes the folder if it passes.
exec "${CHARTER_TEST_PYTHON:-python-with-clients}" -u "$scratch/main.py" "$old" "$new" "$scratch"
