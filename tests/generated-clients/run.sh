#!/usr/bin/env bash
# Generates a client in Go and the types for TypeScript from the API's document, and a client in Java from the document
# for applications. All must compile, and the clients must work with a real server. It needs Java with Maven, Debian,
# the tools of `make setup`, and an empty PostgreSQL in CHARTER_TEST_POSTGRES_URL.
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
needs mvn

folder=$tools/openapi-generator-7.26.0
if [ ! -e "$folder/complete" ]; then
  rm -rf "$folder"
  mkdir -p "$folder"
  python3 -m pip install --quiet --disable-pip-version-check --no-deps --target "$folder" openapi-generator-cli==7.26.0
  (cd "$folder" && own_apt apt-get download golang-gopkg-validator.v2-dev && unpack .)
  rm -rf "$tools/apt"
  touch "$folder/complete"
fi

generate() { # options of openapi-generator
  java -jar "$folder/openapi_generator_cli/openapi-generator.jar" generate --global-property apiTests=false "$@" \
    >generator.log || { cat generator.log; exit 1; }
}

# Writes what the server prints to ready.json, and sets `url` and `token`.
start_server() { # catalog
  local ready
  mkfifo ready.fifo
  "$charter" serve --dev --catalog "$1" >ready.fifo &
  server=$!
  read -r ready <ready.fifo
  rm ready.fifo
  echo "$ready" >ready.json
  url=$(python3 -c 'import json; print(json.load(open("ready.json"))["url"])')
  token=$(python3 -c 'import json; print(json.load(open("ready.json"))["token"])')
}

stop_server() {
  [ -z "$server" ] || { kill "$server"; wait "$server"; }
  server=
}

try_typescript() {
  "$checkout/dashboard/node_modules/.bin/openapi-typescript" "$document" --output api.d.ts
  cp "$sources/usage.ts" .
  "$checkout/dashboard/node_modules/.bin/tsc" --strict --noEmit usage.ts
}

try_go() {
  local go
  generate --generator-name go --input-spec "$document" --output go/src/openapi
  gofmt "$sources/main.go" | diff "$sources/main.go" -
  # The launcher of `make setup` would replace the path.
  go=$(go env GOROOT)/bin/go
  export GO111MODULE=off CGO_ENABLED=0 GOPATH=$work/go:$folder/usr/share/gocode GOCACHE=$folder/cache
  "$go" build -o client "$sources/main.go"
  "$go" vet "$sources/main.go"

  start_server "$checkout/crates/cli/examples/minecraft.yaml"
  ./client <ready.json
  stop_server
}

try_java() {
  local parts='^postgres(ql)?://([^:]+):([^@]+)@(.+)$'
  [[ ${CHARTER_TEST_POSTGRES_URL:-} =~ $parts ]] || { echo "Set CHARTER_TEST_POSTGRES_URL." >&2; exit 1; }
  export SPRING_DATASOURCE_USERNAME=${BASH_REMATCH[2]} SPRING_DATASOURCE_PASSWORD=${BASH_REMATCH[3]}
  export SPRING_DATASOURCE_URL=jdbc:postgresql://${BASH_REMATCH[4]}

  start_server "$checkout/sdks/cases/catalog.yaml"
  curl --fail --silent --show-error --noproxy '*' --output application.json "$url/api/openapi/application.json"
  # Spring Boot 3 has Jakarta's annotations.
  generate --generator-name java --library native --additional-properties useJakartaEe=true \
    --input-spec application.json --output java-client
  cp -r "$sources/java" java
  cp -r java-client/src/main/java/org java/src/main/java
  export CONDITIONS_FILE=$checkout/sdks/cases/conditions.json
  CHARTER_URL=$url CHARTER_TOKEN=$token mvn --batch-mode --no-transfer-progress "-Dmaven.repo.local=$tools/maven" \
    --file java/pom.xml test >maven.log 2>&1 || { cat maven.log; exit 1; }
  grep 'Tests run: [1-9].*DocumentsTest' maven.log
  stop_server
}

work=$(mktemp -d)
server=
trap 'stop_server; rm -rf "$work"' EXIT
cd "$work"

try_typescript
try_go
try_java
