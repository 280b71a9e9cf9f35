#!/usr/bin/env bash
# Runs the example that `charter init` prints in each language, for both kinds of users, with the SDKs of the checkout.
set -euo pipefail
checkout=$(cd "$(dirname "$0")/.." && pwd)
charter=${CHARTER_PROGRAM:-$checkout/target/debug/charter}
work=$(mktemp -d)
cd "$work"
echo 'namespace: unused' >unused.yaml
coproc SERVER { exec "$charter" serve --dev --catalog unused.yaml; }
trap 'kill "$SERVER_PID"; rm -r "$work"' EXIT
read -r ready <&"${SERVER[0]}"
member() { python3 -c 'import json, sys; print(json.loads(sys.argv[1])[sys.argv[2]])' "$ready" "$1"; }
CHARTER_URL=$(member url)
CHARTER_TOKEN=$(member admin_token)
export CHARTER_URL CHARTER_TOKEN CHARTER_CONFIG=$work/contexts.toml

run_example() { # language
  case $1 in
  curl) bash example | tail -n 1 | grep -o '"allowed":[a-z]*' | cut -d : -f 2 ;;
  python) python-with-frameworks example ;;
  typescript) node --input-type=module <example ;;
  go)
    cp example main.go
    GO111MODULE=on GOPROXY=off GOFLAGS='' CGO_ENABLED=0 GOCACHE=$checkout/target/sdk-go/cache \
      "$(go env GOROOT)/bin/go" run main.go
    ;;
  esac
}

ln -s "$checkout/sdks/python/src/charter_sdk" .
(cd "$checkout/sdks/typescript" && node_modules/.bin/tsc)
mkdir node_modules
ln -s "$checkout/sdks/typescript" node_modules/charter-sdk
cat >go.mod <<END
module example
go 1.19
require charter.example/charter v0.5.0
replace charter.example/charter => "$checkout/sdks/go"
END

for language in curl python typescript go; do
  for users in own people; do
    name=$language-$users
    init=("$charter" init "$name" --server "$CHARTER_URL")
    "${init[@]}" -q --type page --users $users --language $language --no-wait >example
    answer=$(APPLICATION_TOKEN=$(cat "$name.token") run_example $language)
    echo "$name: $answer"
    [ "${answer,,}" = true ]
    "${init[@]}" 2>&1 | grep '? Yes, '
  done
done
