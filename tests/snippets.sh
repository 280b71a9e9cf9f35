#!/usr/bin/env bash
# Runs the example that `charter init` prints in each language, for both kinds of users. Each SDK is installed
# from the server, by the command that `charter init` prints too.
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
  python) python example ;;
  typescript) node --input-type=module <example ;;
  go)
    cp example main.go
    go run main.go
    ;;
  esac
}

python3 -m venv environment
PATH=$work/environment/bin:$(go env GOROOT)/bin:$PATH
export GO111MODULE=on GOPROXY=off GOFLAGS='' CGO_ENABLED=0 GOCACHE=$checkout/target/sdk-go/cache
go mod init example 2>/dev/null
npm init --yes >/dev/null

install_sdk() { # file with what `charter init` printed
  sed '1,/^The example needs the SDK/d' "$1" | bash -e >installation.log 2>&1 || { cat installation.log; return 1; }
}

for language in curl python typescript go; do
  for users in own people; do
    name=$language-$users
    init=("$charter" init "$name" --server "$CHARTER_URL")
    "${init[@]}" --type page --users $users --language $language --no-wait >example 2>notes
    if [ $language != curl ] && [ $users = own ]; then install_sdk notes; fi
    answer=$(APPLICATION_TOKEN=$(cat "$name.token") run_example $language)
    echo "$name: $answer"
    [ "${answer,,}" = true ]
    "${init[@]}" 2>&1 | grep '? Yes, '
  done
done
