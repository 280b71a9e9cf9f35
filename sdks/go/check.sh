#!/usr/bin/env bash
# Checks the Go SDK. Its tests need a PostgreSQL in CHARTER_TEST_POSTGRES_URL, and the servers of
# tests/tools/with-mysql.sh.
# SDK_TOOLCHAIN names the folder of another Go to run them with.
# Usage: check.sh lint | test [options of go test] | gorm | driver | package FOLDER
set -euo pipefail
sdk=$(cd "$(dirname "$0")" && pwd)
checkout=${sdk%/sdks/go}
built=$checkout/target/sdk-go
CHARTER_PROGRAM=$(realpath -m "${CHARTER_PROGRAM:-$checkout/target/debug/charter}")
export CHARTER_PROGRAM

# The `go` of `make setup` is a launcher that turns modules and cgo off, so this calls the program behind it.
use_go() {
  mkdir -p "$built"
  PATH=$(PATH=${SDK_TOOLCHAIN:+$SDK_TOOLCHAIN/bin:}$checkout/target/tools/bin:$PATH go env GOROOT)/bin:$PATH
  export PATH GOCACHE=$built/cache GOPATH=$built/path GO111MODULE=on GOPROXY=off GOFLAGS=-buildvcs=false
  cd "$sdk"
}

# A workspace takes the database drivers from Debian's packages, so that no module proxy is needed.
use_drivers() { # name of the workspace
  local usr=$checkout/target/tools/sdk-go-drivers/usr libraries
  [ -d "$usr" ] || { echo "The database drivers are missing: run tests/tools/setup.sh sdk-go-drivers" >&2; exit 1; }
  libraries=$(echo "$usr"/lib/*-linux-gnu)
  export GO_DRIVERS=$usr/share/gocode/src GOWORK=$built/$1.work
  export CGO_ENABLED=1 CC=cc CGO_CFLAGS="-I$usr/include" CGO_LDFLAGS="-L$libraries -Wl,-rpath,$libraries"
  cat >"$GOWORK" <<END
go 1.19
use "$sdk"
use "$sdk/e2e"
replace github.com/go-sql-driver/mysql => "$GO_DRIVERS/github.com/go-sql-driver/mysql"
replace github.com/lib/pq => "$GO_DRIVERS/github.com/lib/pq"
replace github.com/mattn/go-sqlite3 => "$GO_DRIVERS/github.com/mattn/go-sqlite3"
END
}

case ${1:-} in
lint)
  use_go
  use_drivers lint
  gofmt -s -d . | diff /dev/null -
  go vet ./... ./e2e/...
  ;;
test)
  use_go
  use_drivers test
  go test -count=1 "${@:2}" ./e2e
  ;;
gorm)
  SDK_TOOLCHAIN=$checkout/target/tools/newest-go
  use_go
  GOMODCACHE=$checkout/target/tools/sdk-go-gorm CGO_ENABLED=0 go -C e2e/gorm test -count=1 .
  ;;
driver)
  use_go
  go build -o "$built/driver" ./internal/driver
  exec "$built/driver"
  ;;
package)
  mkdir -p "${2:?needs a folder}"
  archive=$(realpath "$2")/charter-go-0.7.0.tar.gz
  cd "$sdk"
  tar --create --gzip --file "$archive" --owner 0 --group 0 --transform 's,^\(\./\)\?,charter-go/,' \
    go.mod README.md ./*.go chartertest/*.go --directory "$checkout" LICENSE
  echo "${archive##*/}"
  ;;
*)
  sed -n 's/^# Usage/Usage/p' "$0" >&2
  exit 2
  ;;
esac
