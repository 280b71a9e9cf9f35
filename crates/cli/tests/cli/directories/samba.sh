#!/usr/bin/env bash
# Runs Samba's domain controller, and leaves its exports in the current folder. `binds.txt` says whom it lets in.
# The controller's ports are fixed, so run this script in a network namespace of its own.
set -euo pipefail
base=DC=example,DC=org
password=Correct-Horse-7
# Samba refuses a folder for sockets that has another mode.
umask 022
ip link set lo up

options=('interfaces=127.0.0.1' 'bind interfaces only=yes' 'server services=ldap' 'ldap server require strong auth=no')
options+=('tls enabled=no' "log file=$PWD/samba.log" "pid directory=$PWD" "ncalrpc dir=$PWD/rpc")
# The access lists of the domain's share go into a file, because not every file system can hold them.
options+=('vfs objects=dfs_samba4 acl_xattr xattr_tdb')
touch empty.conf
samba-dc-tool domain provision --configfile empty.conf --targetdir domain --realm EXAMPLE.ORG --domain EXAMPLE \
  --host-name dc --host-ip 127.0.0.1 --dns-backend NONE --adminpass "$password" "${options[@]/#/--option=}" >&2
configuration=--configfile=$PWD/domain/etc/smb.conf
samba-dc "$configuration" --foreground --no-process-group --model single "${options[@]/#/--option=}" >&2 &
server=$!
trap 'kill "$server"; wait' EXIT

can_bind() { ldapsearch -x -H ldap://127.0.0.1 -D "$1@example.org" -w "$2" -s base -b '' >/dev/null 2>&1; }
search() { ldapsearch -x -H ldap://127.0.0.1 -D administrator@example.org -w "$password" -b "$base" "$@"; }
change() { samba-dc-tool "$@" "$configuration" >&2; }
until can_bind administrator "$password"; do
  kill -0 "$server"
  sleep 0.2
done

change domain passwordsettings set --account-lockout-threshold 2
change user add llind "$password" --given-name Lena --surname Lind
change user add omar "$password" --given-name Ömar --surname Odeh
for name in eva pia tom; do change user add "$name" "$password"; done
change computer add PC1
for unit in Sales Plant; do change ou add "OU=$unit"; done
change group add Payroll
change group addmembers Payroll llind
change group add Managers --groupou OU=Sales
change group addmembers Managers eva
search >before.ldif

# Omar expires, Eva expires later, Pia is disabled, and Tom is locked by wrong passwords. Leo gets Lena's name.
change user setexpiry omar --days 0
change user setexpiry eva --days 30
change user disable pia
if can_bind tom wrong || can_bind tom wrong; then
  echo "The directory accepted a wrong password." >&2
  exit 1
fi
change user rename llind --surname Berg --samaccountname lberg --upn lberg@example.org
change user add llind "$password" --given-name Leo --surname Lind
# Payroll gets another name and a member, and another unit gets a group with the name Managers.
change group rename Payroll --samaccountname Salaries
change group addmembers Salaries llind
change group rename Managers --samaccountname Sales-Managers --force-new-cn Managers
change group add Managers --groupou OU=Plant
change group addmembers Managers lberg
for name in eva lberg llind omar pia tom; do
  if can_bind "$name" "$password"; then echo "$name active"; else echo "$name suspended"; fi
done >binds.txt

search >ldapsearch.ldif
search -E pr=50/noprompt '*' msDS-User-Account-Control-Computed >paged.ldif
ldbsearch "$configuration" -H domain/private/sam.ldb >ldbsearch.ldif
