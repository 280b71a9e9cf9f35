#!/usr/bin/env bash
# Installs the Debian package into an empty root, starts the server as the unit says but without systemd, asks it,
# upgrades it and removes it. As root, the server runs as the package's user. Usage: tests/package.sh BINARY
set -euo pipefail
PATH=$PATH:/usr/sbin:/sbin
unset "${!CHARTER_@}"
work=$(mktemp -d)
root=$work/root
unit=$root/usr/lib/systemd/system/charter.service
config=$root/etc/charter/charter.toml
server='' agent=''
as_root=(fakeroot) as_service=(env)
trap '[ -z "$server" ] || kill "$server"; [ -z "$agent" ] || kill "$agent"; rm -rf "$work"' EXIT
trap 'echo "tests/package.sh: line $LINENO failed" >&2' ERR

package() {
  "${as_root[@]}" dpkg --root="$root" --log="$work/dpkg.log" --force-script-chrootless --force-depends "$@" \
    >"$work/dpkg.out" 2>&1 || { cat "$work/dpkg.out"; return 1; }
}
charter() { CHARTER_CONFIG=$work/contexts.toml SSL_CERT_FILE=$work/certificate.pem "$root/usr/bin/charter" "$@"; }
setting() { sed -n "s/^$1=//p" "$unit"; }

# Fails if systemd has a complaint about a unit, or finds it exposed.
check_unit() {
  local complaints manager=(--system) verified=(--root="$root" "${1##*/}")
  # Without that folder only root can check a unit as the system's manager would. A user's manager takes no --root.
  if [ ! -d /run/systemd ] && [ "$(id -u)" != 0 ]; then
    printf '[Unit]\n' >"$work/basic.target"
    manager=(--user) verified=("$work/${1##*/}")
    sed -E "s,^ExecStart=,&$root/usr/bin/,; s,^ExecReload=/,&$root/," "$1" >"$work/${1##*/}"
  fi
  local -x XDG_RUNTIME_DIR=$work
  complaints=$(systemd-analyze "${manager[@]}" verify --man=no "${verified[@]}" 2>&1 || echo failed)
  [ -z "$complaints" ] || { echo "$complaints"; return 1; }
  systemd-analyze "${manager[@]}" security --offline=yes --threshold=20 "$1" | tail -n 1
}

start() {
  mapfile -t variables < <(setting Environment | sed "s,%S,/var/lib,; s,=/,=$root/,")
  read -ra command < <(setting ExecStart)
  : >"$work/banner"
  "${as_service[@]}" env -i "PATH=$root/usr/bin" "${variables[@]}" "${command[@]}" >"$work/banner" 2>"$work/log" &
  server=$!
  until grep -q 'listening on' "$work/banner"; do
    kill -0 "$server" || { cat "$work/log"; return 1; }
    sleep 0.1
  done
  CHARTER_SERVER=$(sed -n 's/ *listening on *//p' "$work/banner")
  export CHARTER_SERVER
}
stop() { kill "$server"; wait "$server"; server=; }

echo "the package and the archive hold the program, its unit, completions, manual and licence"
for revision in 1 2; do
  DEB_REVISION=$revision packaging/charter/package.sh "$1" "$work" -Znone >/dev/null
done
chmod 755 "$work"
mkdir -p "$root/var/lib/dpkg" "$root/etc" "$work/archive"
echo 'root:x:0:0::/root:/bin/sh' >"$root/etc/passwd"
echo 'root:x:0:' >"$root/etc/group"
[ "$(id -u)" != 0 ] || as_root=(env)
package --install "$work"/charter_*-1_*.deb
tar -xzf "$work"/charter-*.tar.gz -C "$work/archive" --strip-components=1
for file in bin/charter lib/systemd/system/charter.service share/bash-completion/completions/charter; do
  cmp "$root/usr/$file" "$work/archive/$file"
done
# Small systems configure dpkg to leave documentation out.
dpkg-deb --contents "$work"/charter_*-1_*.deb >"$work/contents"
for file in share/man/man1/charter-grant-allow.1.gz share/doc/charter/{LICENSE,THIRD-PARTY-NOTICES,sbom.cdx.json}; do
  grep -q "usr/$file" "$work/contents"
  test -s "$work/archive/$file"
done

[[ $(dpkg-deb --field "$work"/charter_*-1_*.deb Depends) == *'libc6 (>= '*systemd-sysusers* ]]
[[ $(dpkg-deb --field "$work"/charter_*-1_*.deb Maintainer) == *' <'*@*'>' ]]
dpkg-deb --fsys-tarfile "$work"/charter_*-1_*.deb | tar -xO ./usr/share/doc/charter/changelog.Debian.gz >"$work/log.gz"
[ "$(dpkg-parsechangelog --file "$work/log.gz" --show-field Source 2>&1)" = charter ]
grep -q 'Tokio Contributors' "$root/usr/share/doc/charter/copyright"

echo "pip installs the program from the wheel, and removes it"
wheel=$(python3 packaging/charter/build_wheel.py "$1" "$work")
python3 -m venv --without-pip "$work/venv"
pip=(python3 -m pip --python "$work/venv/bin/python" --quiet --disable-pip-version-check --no-cache-dir)
"${pip[@]}" install --no-index "$wheel"
[ "$("$work/venv/bin/charter" --version)" = "$("$1" --version)" ]
"$work/venv/bin/charter" application test --quiet tests/decisions/precedence.yaml
grep -q pkg:cargo/charter-cli@ "$work"/venv/lib/*/site-packages/*.dist-info/sboms/sbom.cdx.json
grep -q 'Tokio Contributors' "$work"/venv/lib/*/site-packages/*.dist-info/licenses/THIRD-PARTY-NOTICES
"${pip[@]}" uninstall --yes charter-server
[ ! -e "$work/venv/bin/charter" ]

echo "systemd accepts the unit, which is confined and filters no callers"
install -D /bin/true "$root/bin/kill"
printf '[Unit]\n' >"$root/usr/lib/systemd/system/sysinit.target"
check_unit "$unit"
[ -z "$(setting IPAddressDeny)" ]

echo "the server reads its configuration and its key, and listens where they say"
key=$root/etc/charter/key.pem
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=charter -keyout "$key" \
  -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE -out "$work/certificate.pem" 2>/dev/null
sed -i "s,\"/var,\"$root/var," "$config"
printf '%s = "%s"\n' listen 127.0.0.1:0 tls_certificate "$work/certificate.pem" tls_key "$key" >>"$config"
echo 'agent_listen = "127.0.0.1:0"' >>"$config"
if [ "$(id -u)" = 0 ]; then
  IFS=: read -r _ _ user group _ < <(grep "^$(setting User):" "$root/etc/passwd")
  as_service=(setpriv --reuid "$user" --regid "$group" --clear-groups)
  chown "0:$group" "$key"
  chmod 640 "$key"
fi
start
[[ $CHARTER_SERVER == https://* && $CHARTER_SERVER != *:7400 ]]
password='correct horse battery staple'
charter setup -q --code "$(sed -n 's/ *setup code: *//p' "$work/banner")" --username ada --password-stdin <<<"$password"
[ "$(charter check ada core.user.read)" = yes ]
echo "the package has the dashboard"
printf 'GET /assets/dashboard.js HTTP/1.0\r\n\r\n' |
  openssl s_client -quiet -connect "${CHARTER_SERVER#https://}" >"$work/response" 2>/dev/null
tail -c "$(wc -c <dashboard/dist/assets/dashboard.js)" "$work/response" | cmp - dashboard/dist/assets/dashboard.js
echo "the Minetest module of the package starts"
charter application module install "$root/usr/libexec/charter/charter-module-minetest"

echo "the unit for an application's tables is confined, and its command feeds the server"
sync_unit=${unit%.service}-sync@.service
cp "$sync_unit" "${sync_unit%.service}docs.service"
check_unit "${sync_unit%.service}docs.service"
rm "${sync_unit%.service}docs.service"
python3 -c 'import sqlite3, sys; sqlite3.connect(sys.argv[1]).execute("CREATE TABLE users (id text)")' "$work/docs.db"
echo "users: SELECT 'bob' AS external_id, 'bob' AS username" >"$work/sync.yaml"
token=$(charter application create docs -q --folder docs --catalog sdks/cases/catalog.yaml)
read -ra command < <(unit=$sync_unit setting ExecStart | sed "s,%d,$work,")
env -i "PATH=$root/usr/bin" "$(unit=$sync_unit setting Environment)" "SSL_CERT_FILE=$work/certificate.pem" \
  "CHARTER_SERVER=$CHARTER_SERVER" "CHARTER_TOKEN=$token" "CHARTER_SYNC_DATABASE=sqlite:$work/docs.db" \
  "${command[@]}" 2>"$work/sync.log" &
sync=$!
for _ in {1..300}; do grep -q 'everything was compared' "$work/sync.log" && break; sleep 0.1; done
kill "$sync" || { cat "$work/sync.log"; exit 1; }
wait "$sync"
charter user show docs:bob >/dev/null

echo "the unit for feeds is confined, and its command waits for NATS"
feed_unit=${unit%.service}-feed@.service
cp "$feed_unit" "${feed_unit%.service}docs.service"
check_unit "${feed_unit%.service}docs.service"
rm "${feed_unit%.service}docs.service"
arguments=$(sed -n 's/^ARGUMENTS=//p' docs/reference/access-feed.md)
read -ra command < <(unit=$feed_unit setting ExecStart | sed "s/.ARGUMENTS/$arguments/")
env -i "PATH=$root/usr/bin" "$(unit=$feed_unit setting Environment)" "SSL_CERT_FILE=$work/certificate.pem" \
  "CHARTER_SERVER=$CHARTER_SERVER" "CHARTER_TOKEN=$token" CHARTER_NATS_URL=nats://127.0.0.1:1 \
  "${command[@]}" 2>"$work/feed.log" &
feed=$!
for _ in {1..300}; do grep -q 'Trying again' "$work/feed.log" && break; sleep 0.1; done
kill "$feed" || { cat "$work/feed.log"; exit 1; }
wait "$feed"

echo "the agent of its package enrolls, and reports its runtime"
packaging/agent/package.sh "$1" "$work" -Znone >/dev/null
package --install "$work"/charter-agent_*.deb
agent_unit=${unit%.service}-agent.service as_agent=(env)
check_unit "$agent_unit"
if [ "$(id -u)" = 0 ]; then
  IFS=: read -r _ _ user group _ < <(grep "^$(unit=$agent_unit setting User):" "$root/etc/passwd")
  as_agent=(setpriv --reuid "$user" --regid "$group" --clear-groups)
fi
mapfile -t variables < <(unit=$agent_unit setting Environment | sed "s,%S,/var/lib,; s,=/,=$root/,")
read -ra command < <(unit=$agent_unit setting ExecStart)
as_agent+=(env -i "PATH=$root/usr/bin" "${variables[@]}")
charter system agent enroll -q eu-1 |
  "${as_agent[@]}" charter-agent enroll --server "$(sed -n 's/ *agents://p' "$work/banner")"
"${as_agent[@]}" "${command[@]}" &
agent=$!
for _ in {1..300}; do [[ $(charter system agent ls) == *connected* ]] && break; sleep 0.1; done
[[ $(charter system agent ls) == *connected*minetest* ]]
kill "$agent"; wait "$agent"; agent=
package --purge charter-agent
[[ ! -e $agent_unit && -s $root/var/lib/charter-agent/identity.json ]]
stop

echo "the package for Kubernetes has the connector and the plug-in"
packaging/kubernetes/package.sh "$1" "$work" -Znone >/dev/null
package --install "$work"/charter-kubernetes_*.deb
[[ $("$root/usr/bin/charter-kubernetes" manifests <(echo '{cluster: a, cluster_roles: [view]}')) == *RoleBinding* ]]
[[ $("$root/usr/bin/kubectl-escalate" --version) == kubectl-escalate* ]]
package --purge charter-kubernetes

echo "each bill of materials has the crates of its own programs"
bill_of() { dpkg-deb --fsys-tarfile "$work/$1"_*-1_*.deb | tar -xO "./usr/share/doc/$1/sbom.cdx.json"; }
[[ $(bill_of charter) == *pkg:cargo/charter-minetest@* && $(bill_of charter) != *pkg:cargo/wasmtime@* ]]
[[ $(bill_of charter-agent) == *pkg:cargo/wasmtime@* ]]
[[ $(bill_of charter-kubernetes) == *pkg:cargo/kube@* ]]

echo "an upgrade keeps the configuration and the data"
package --install "$work"/charter_*-2_*.deb
start
charter login -q ada --password-stdin <<<"$password"
[ "$(charter check ada core.user.read)" = yes ]
stop

echo "purging removes the program and its configuration, and keeps the log"
package --purge charter
[[ ! -e $root/usr/bin/charter && ! -e $unit && ! -e $config && -s $root/var/lib/charter/charter.db ]]
