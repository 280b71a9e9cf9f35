#!/usr/bin/env bash
# Tests that programs on the SDKs of earlier releases still work, in Python, TypeScript and Go. `make sdk-compat` calls
# it, with a PostgreSQL in CHARTER_TEST_POSTGRES_URL. The releases come from the history of the clone.
#
#   tests/compat/sdks.sh [COMMIT...]
#
# First the server is upgraded: a release's SDKs run its shared cases against this server. Then the SDKs are upgraded
# too: the release's own tests run with today's SDKs, except those in sdk_tests/left-out.toml.
set -euo pipefail
cd "$(dirname "$0")/../.."
checkout=$PWD
# shellcheck source=tests/tools/environment.sh
source tests/tools/environment.sh
CHARTER_PROGRAM=$(realpath "${CHARTER_PROGRAM:-target/debug/charter}")
export CHARTER_PROGRAM

# These are the releases 0.3.0 to 0.6.0.
all_releases=(5e98c12 c6ca00b 50fa33d3 2c177776)
releases=("$@")
[ $# != 0 ] || releases=("${all_releases[@]}")

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

run_earlier_sdks() { # release
  local sources=$scratch/$1
  mkdir -p "$sources/target/sdk-go" "$checkout/target/sdk-go/cache"
  git archive "$1" sdks | tar -x -C "$sources"

  # The scripts of that release look for the tools beside their own sources.
  ln -s "$checkout/target/tools" "$sources/target/tools"
  ln -s "$checkout/target/sdk-go/cache" "$sources/target/sdk-go/cache"
  ln -s "$checkout/sdks/typescript/node_modules" "$sources/sdks/typescript/node_modules"

  echo "The SDKs of $1, against this server:"
  (
    cd "$sources"
    python3 sdks/cases/run.py \
      --driver 'python=sdks/python/check.sh driver' \
      --driver 'typescript=sdks/typescript/check.sh driver' \
      --driver 'go=sdks/go/check.sh driver'
  ) || { echo "The SDKs of $1 failed against this server." >&2; exit 1; }
}

for release in "${releases[@]}"; do
  [[ " ${all_releases[*]} " == *" $release "* ]] || { echo "'$release' is none of: ${all_releases[*]}" >&2; exit 2; }
  git cat-file -e "$release^{commit}" || { echo "This clone lacks $release: run 'git fetch --unshallow'" >&2; exit 1; }
  run_earlier_sdks "$release"
  python3 -B tests/compat/sdk_tests/run.py "$release" --known-releases "${all_releases[@]}"
done
