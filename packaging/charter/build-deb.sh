#!/usr/bin/env bash
# Packs a tree as a Debian package. Its folder `etc` becomes /etc, and the others go below /usr.
# DEPLOY has the file `control`, and may have the package's scripts in `debian`. DEB_REVISION is 1 unless it is set.
# DEBFULLNAME and DEBEMAIL name the maintainer.
# Usage: build-deb.sh TREE DEPLOY VERSION FOLDER [options of dpkg-deb]
set -euo pipefail
umask 022
tree=$1
deploy=$2
version=$3-${DEB_REVISION:-1}
out=$4
shift 4
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root
package=$(sed -n 's/^Package: //p' "$deploy/control")

mkdir -p "$root/DEBIAN" "$work/debian"
cp -a "$tree" "$root/usr"
maintainer="${DEBFULLNAME:-The Charter authors} <${DEBEMAIL:-packages@charter.invalid}>"
documents=$root/usr/share/doc/$package
# Small systems keep only this file of a package's documents.
printf 'Copyright: The Charter authors\nLicense: Apache-2.0, in /usr/share/common-licenses/Apache-2.0\n\n' |
  cat - "$documents/THIRD-PARTY-NOTICES" >"$documents/copyright"
# Debian's policy demands this file.
printf '%s (%s) unstable; urgency=medium\n\n  * Package this release of Charter.\n\n -- %s  %s\n' \
  "$package" "$version" "$maintainer" "$(date --rfc-email --utc --date="@${SOURCE_DATE_EPOCH:-$EPOCHSECONDS}")" |
  gzip -9n >"$documents/changelog.Debian.gz"
if [ -d "$root/usr/etc" ]; then
  mv "$root/usr/etc" "$root"
  find "$root/etc" -type f -printf '/etc/%P\n' >"$root/DEBIAN/conffiles"
fi
[ ! -d "$deploy/debian" ] || install -m 755 -t "$root/DEBIAN" "$deploy"/debian/*
(cd "$root" && find usr -type f -exec md5sum {} + >DEBIAN/md5sums)

# dpkg-shlibdeps expects the folder of a source package.
touch "$work/debian/control"
libraries=$(cd "$work" && find "$root/usr" -type f -executable -exec dpkg-shlibdeps -O {} +)
{
  sed "s/\${shlibs:Depends}/${libraries#shlibs:Depends=}/" "$deploy/control"
  echo "Maintainer: $maintainer"
  echo "Version: $version"
  echo "Architecture: $(dpkg --print-architecture)"
  echo "Installed-Size: $(du -sk --apparent-size "$root" | cut -f 1)"
} >"$root/DEBIAN/control"
dpkg-deb --root-owner-group "$@" --build "$root" "$out" >/dev/null
