#!/usr/bin/env bash
# Runs OpenLDAP on a socket in the current folder, and leaves its exports there. `binds.txt` says whom it lets in.
# Usage: openldap.sh FOLDER_OF_THE_TOOL
set -euo pipefail
tool=$1
inputs=$(dirname "$0")
base=dc=example,dc=org
address=ldapi://${PWD//\//%2F}%2Fsocket
as_root=(-x -H "$address" -D "cn=root,$base" -w secret)

mkdir database
cat >slapd.conf <<END
$(printf "include $tool/etc/ldap/schema/%s.schema\n" core cosine inetorgperson nis openldap)
modulepath $tool/usr/lib/ldap
moduleload back_mdb
moduleload memberof
moduleload ppolicy
database mdb
suffix $base
directory $PWD/database
rootdn cn=root,$base
rootpw secret
overlay memberof
overlay ppolicy
ppolicy_default cn=policy,$base
END
slapd -d 0 -f slapd.conf -h "$address" &
server=$!
trap 'kill "$server"; wait' EXIT
until ldapwhoami "${as_root[@]}" >/dev/null 2>&1; do
  kill -0 "$server"
  sleep 0.1
done

can_bind() { ldapwhoami -x -H "$address" -D "$1,ou=people,$base" -w "$2" >/dev/null 2>&1; }
search() { ldapsearch "${as_root[@]}" -b "$base" "$@"; }

ldapmodify "${as_root[@]}" -a -e relax -f "$inputs/openldap.ldif" >/dev/null
search '*' + >before.ldif

# Pia is locked by an administrator, and Tom by wrong passwords. Leo gets the name that Lena gives up.
ldapmodify "${as_root[@]}" -e relax -f "$inputs/openldap-changes.ldif" >/dev/null
if can_bind uid=tom wrong || can_bind uid=tom wrong; then
  echo "The directory accepted a wrong password." >&2
  exit 1
fi
for name in eva pia sam tom; do
  if can_bind "uid=$name" secret; then echo "$name active"; else echo "$name suspended"; fi
done >binds.txt

search '*' + >ldapsearch.ldif
search -LLL -o ldif-wrap=no '*' + >unwrapped.ldif
search -E pr=2/noprompt '*' + >paged.ldif
slapcat -f slapd.conf >slapcat.ldif
# ldapsearch exits with 4 when it reaches the limit.
search -z 3 '*' + >cut.ldif || [ $? = 4 ]
