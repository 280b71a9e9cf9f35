#!/usr/bin/env bash
# Tests that programs on the previous release's SDKs still work, in Python, TypeScript and Go. `make sdk-compat` calls
# it, with a PostgreSQL in CHARTER_TEST_POSTGRES_URL. sdk_tests/run.py describes the arguments.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/tools/environment.sh
source tests/tools/environment.sh
# shellcheck source=tests/compat/previous-release.sh
source tests/compat/previous-release.sh
CHARTER_PROGRAM=$(realpath "${CHARTER_PROGRAM:-target/debug/charter}")
export CHARTER_PROGRAM

exec python3 -B tests/compat/sdk_tests/run.py "$previous" "$@"
