#!/usr/bin/env bash
# Generates a client in Go and the types for TypeScript from the API's document, with the generators' defaults. Both
# must compile, and the one in Go must work with a real server. It needs Java, Debian, and the tools of `make setup`.
# Usage: run.sh CHARTER
set -euo pipefail
charter=$(realpath "$1")
cd "$(dirname "$0")/../.."
checkout=$PWD
# `make setup` leaves the generator out, because no other test needs it.
tools=$checkout/target/generators
sources=$checkout/tests/generated-clients
document=$checkout/crates/server/openapi.json
# shellcheck source=tests/tools/sources.sh
source tests/tools/sources.sh
needs java

folder=$tools/openapi-generator-7.26.0
if [ ! -e "$folder/complete" ]; then
  rm -rf "$folder"
  mkdir -p "$folder"
  python3 -m pip install --quiet --disable-pip-version-check --no-deps --target "$folder" openapi-generator-cli==7.26.0
  (cd "$folder" && own_apt apt-get download golang-gopkg-validator.v2-dev && unpack .)
  rm -rf "$tools/apt"
  touch "$folder/complete"
fi

work=$(mktemp -d)
server=
trap '[ -z "$server" ] || { kill "$server"; wait "$server"; }; rm -rf "$work"' EXIT
cd "$work"

"$checkout/dashboard/node_modules/.bin/openapi-typescript" "$document" --output api.d.ts
cp "$sources/usage.ts" .
"$checkout/dashboard/node_modules/.bin/tsc" --strict --noEmit usage.ts

java -jar "$folder/openapi_generator_cli/openapi-generator.jar" generate --generator-name go --input-spec "$document" \
  --output go/src/openapi --global-property apiTests=false >generator.log || { cat generator.log; exit 1; }
gofmt "$sources/main.go" | diff "$sources/main.go" -
# The launcher of `make setup` would replace the path.
go=$(go env GOROOT)/bin/go
export GO111MODULE=off CGO_ENABLED=0 GOPATH=$work/go:$folder/usr/share/gocode GOCACHE=$folder/cache
"$go" build -o client "$sources/main.go"
"$go" vet "$sources/main.go"

mkfifo ready
"$charter" serve --dev --catalog "$checkout/crates/cli/examples/minecraft.yaml" >ready &
server=$!
./client <ready
