#!/usr/bin/env bash
# Checks the TypeScript SDK. Its tests need a PostgreSQL in CHARTER_TEST_POSTGRES_URL, and the servers of
# tests/tools/with-mysql.sh.
# SDK_TOOLCHAIN names the folder of another Node.js to run them with.
# Usage: check.sh lint | test | driver | package FOLDER
set -euo pipefail
sdk=$(cd "$(dirname "$0")" && pwd)
checkout=${sdk%/sdks/typescript}
export PATH=${SDK_TOOLCHAIN:+$SDK_TOOLCHAIN/bin:}$sdk/node_modules/.bin:$checkout/target/tools/bin:$PATH
CHARTER_PROGRAM=$(realpath -m "${CHARTER_PROGRAM:-$checkout/target/debug/charter}")
export CHARTER_PROGRAM

# The build may still have what a deleted source gave. So tests and packages go by the sources.
run_tests() {
  local source tests=()
  for source in tests/*.test.ts; do tests+=("build/${source%.ts}.js"); done
  node --test --test-reporter=spec "${tests[@]}"
}

package() { # folder
  local source format staged=build/package
  rm -rf "$staged"
  mkdir -p "$staged"/build/{src,commonjs} "$1"
  cp package.json README.md "$checkout/LICENSE" "$staged"
  cp build/commonjs/package.json "$staged/build/commonjs"
  for source in src/*.ts; do
    for format in src commonjs; do cp "build/$format/$(basename "$source" .ts)".{js,d.ts} "$staged/build/$format"; done
  done
  # The staged package is built already.
  (cd "$staged" && npm pkg delete scripts && npm pack --silent --offline --cache cache --pack-destination "$1")
}

[ "${1:-}" != package ] || destination=$(realpath -m "${2:?needs a folder}")
cd "$sdk"
case ${1:-} in
lint)
  prettier --check --log-level warn .
  tsc --noEmit --incremental false
  eslint --max-warnings 0 .
  ;;
test)
  tsc
  run_tests
  ;;
driver)
  tsc >&2
  exec node build/tests/driver.js
  ;;
package)
  tsc
  npm run --silent commonjs
  package "$destination"
  ;;
*)
  sed -n 's/^# Usage/Usage/p' check.sh >&2
  exit 2
  ;;
esac
