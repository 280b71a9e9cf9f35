#!/usr/bin/env bash
# Puts the SDDL texts and descriptors that Samba's authors recorded on Windows into the folder $1.
# They are under the GPL and no part of this repository: they come from the source package of the installed Samba.
set -euo pipefail

folder=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/lists/partial" "$work/empty" "$work/vectors"

# shellcheck disable=SC2016 # apt expands it
apt-get indextargets --format 'deb-src [signed-by=KEY] $(REPO_URI) $(RELEASE) main' 'Identifier: Packages' |
  grep -E -- "$(dpkg-query -Wf '${Version}' samba | grep -q bpo && echo '-backports ' || echo .)" | sort -u |
  sed 's|KEY|/usr/share/keyrings/debian-archive-keyring.gpg|' >"$work/sources.list"
apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o "Dir::Etc::SourceParts=$work/empty"
  -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work" -o APT::Sandbox::User="$(id -un)")
"${apt[@]}" update
(cd "$work" && "${apt[@]}" source --download-only --tar-only samba)
tar -xf "$work"/samba_*.orig.tar.?z -C "$work/vectors" --wildcards --transform 's|.*/||' \
  '*/libcli/security/tests/data/*.json*' '*/libcli/security/tests/windows/*.txt'
gunzip --force "$work"/vectors/*.gz
mkdir -p "$(dirname "$folder")"
rm -rf "$folder"
mv "$work/vectors" "$folder"
