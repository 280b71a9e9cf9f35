#!/usr/bin/env bash
# Installs the Samba that the tests of access control lists compare with. Run it as root, on Debian.
# Debian 12's own version reads `FA` in SDDL wrongly, so there it comes from the backports of the mirror in use.
set -euo pipefail

packages=(samba python3-samba smbclient libnss-wrapper libuid-wrapper)
if dpkg -s "${packages[@]}" >/dev/null 2>&1 &&
  dpkg --compare-versions "$(dpkg-query -Wf '${Version}' samba)" ge 2:4.21; then
  exit
fi

# shellcheck source=/dev/null
release=$(. /etc/os-release && echo "$VERSION_CODENAME")
apt-get update -q
if [ "$release" != bookworm ]; then
  exec apt-get install -qy --no-install-recommends "${packages[@]}"
fi

# shellcheck disable=SC2016 # apt expands it
mirror_of() { apt-get indextargets --format '$(REPO_URI)' "Release: $1" "Origin: $2" | sed -n 1p; }
if [ -z "$(mirror_of "$release-backports" 'Debian Backports')" ]; then
  key=/usr/share/keyrings/debian-archive-keyring.gpg
  echo "deb [signed-by=$key] $(mirror_of "$release" Debian) $release-backports main" \
    >/etc/apt/sources.list.d/backports.list
  apt-get update -q
fi
apt-get install -qy --no-install-recommends --target-release "$release-backports" "${packages[@]}"
