#!/usr/bin/env bash
# Checks the Python SDK, with the runner of the cases and the examples.
# Its tests need a PostgreSQL in CHARTER_TEST_POSTGRES_URL, and the servers of tests/tools/with-mysql.sh.
# Usage: check.sh lint | test|plans [options of pytest] | driver [--async] | package FOLDER
set -euo pipefail
sdk=$(cd "$(dirname "$0")" && pwd)
checkout=${sdk%/sdks/python}
export PATH=$checkout/target/tools/bin:$PATH
export CHARTER_PROGRAM=${CHARTER_PROGRAM:-$checkout/target/debug/charter}
# The launcher of the tools sets its own PYTHONPATH, so the SDK's source is added behind it.
python_with_sdk() {
  local python
  python=$(python-with-frameworks -c 'import sys; print(sys.executable)')
  PYTHONPATH=$sdk/src:$checkout/target/tools/sdk-python exec "$python" "$@"
}
check_types() { # folders and files
  MYPYPATH=$sdk/src python-with-componentize -m mypy --strict --no-error-summary --cache-dir target/mypy-sdk \
    --python-executable "$checkout/target/tools/bin/python-with-frameworks" "$@"
}

case ${1:-} in
lint)
  cd "$checkout"
  sources=(sdks/python sdks/cases examples/{customers,django,documents} packaging/charter tests/compat/sdk_tests)
  ruff format --quiet --no-cache --config sdks/ruff.toml --diff "${sources[@]}"
  ruff check --quiet --no-cache --config sdks/ruff.toml "${sources[@]}"
  check_types --exclude '/test_' sdks/python/{src,tests/{driver,typed_keys}.py} \
    sdks/cases examples/{customers,documents} packaging/charter
  check_types examples/django
  check_types tests/compat/sdk_tests
  ;;
test)
  cd "$sdk"
  python_with_sdk -m pytest --quiet -p no:cacheprovider -p charter_sdk.pytest_plugin \
    --ignore tests/test_plans.py "${@:2}"
  ;;
plans) "$sdk/check.sh" test tests/test_plans.py "${@:2}" ;;
driver) python_with_sdk "$sdk/tests/driver.py" "${@:2}" ;;
package) python3 -m pip wheel --quiet --disable-pip-version-check --no-cache-dir --no-deps --wheel-dir "$2" "$sdk" ;;
*)
  sed -n 's/^# Usage/Usage/p' "$0" >&2
  exit 2
  ;;
esac
