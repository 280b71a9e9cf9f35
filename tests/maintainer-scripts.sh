#!/usr/bin/env bash
# Takes the scripts of the Debian packages through the life of a service, with the real dpkg and Debian's helpers, in an
# empty root. A stand-in for systemctl notes what they ask of systemd.
set -euo pipefail
PATH=$PATH:/usr/sbin:/sbin
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'echo "tests/maintainer-scripts.sh: line $LINENO failed" >&2' ERR

mkdir "$work/bin"
printf '#!/bin/sh\necho "$*" >>"%s"\n' "$work/calls" >"$work/bin/systemctl"
chmod +x "$work/bin/systemctl"
# tests/package.sh covers the user and the folders.
ln -s /bin/true "$work/bin/systemd-sysusers"
ln -s /bin/true "$work/bin/systemd-tmpfiles"
ln -s /bin/true "$work/bin/systemd-run"

build_package() { # folder with the unit and the scripts, name
  local tree=$work/$2
  install -Dm644 -t "$tree/usr/lib/systemd/system" "$1/$2.service"
  install -D -t "$tree/DEBIAN" "$1"/debian/*
  # The scripts leave systemd alone in another root, and where it does not run.
  sed -i 's,\[ -z ".{DPKG_ROOT:-}" \] && \[ -d /run/systemd/system \],true,' "$tree"/DEBIAN/*
  {
    grep -v '^Depends:' "$1/control"
    printf 'Maintainer: Tests <tests@charter.invalid>\nVersion: 1\nArchitecture: all\n'
  } >"$tree/DEBIAN/control"
  dpkg-deb --root-owner-group --build "$tree" "$work/$2.deb" >/dev/null
}

# Prints what systemctl was asked, with commas between.
calls_of() { # arguments of dpkg
  : >"$work/calls"
  PATH=$work/bin:$PATH fakeroot dpkg --root="$root" --log="$work/dpkg.log" --force-script-chrootless "$@" \
    >"$work/dpkg.out" 2>&1 || { cat "$work/dpkg.out" >&2; echo failed; }
  paste -sd, "$work/calls"
}

for unit in packaging/charter/charter.service packaging/agent/charter-agent.service; do
  name=$(basename "$unit" .service)
  root=$work/root-of-$name
  enabled=$root/etc/systemd/system/multi-user.target.wants/$name.service
  mkdir -p "$root/var/lib/dpkg" "$root/usr/sbin" "${enabled%/*}"
  build_package "${unit%/*}" "$name"

  echo "$name: installing enables nothing, and an upgrade restarts only what runs"
  [ "$(calls_of --install "$work/$name.deb")" = "daemon-reload,try-restart $name.service" ]
  [ ! -L "$enabled" ]
  ln -s "/usr/lib/systemd/system/$name.service" "$enabled"
  [ "$(calls_of --install "$work/$name.deb")" = "daemon-reload,try-restart $name.service" ]

  if [ "$name" = charter ]; then
    echo "$name: an upgrade that needs a migration prints its steps, and restarts nothing"
    ln -sf /bin/false "$work/bin/systemd-run"
    [ "$(calls_of --install "$work/$name.deb")" = daemon-reload ]
    grep -q 'charter system migrate' "$work/dpkg.out"
    ln -sf /bin/true "$work/bin/systemd-run"
  fi

  echo "$name: removing stops the service, which is still enabled when it is installed again"
  [ "$(calls_of --remove "$name")" = "stop $name.service,daemon-reload" ]
  [ "$(calls_of --install "$work/$name.deb")" = "daemon-reload,try-restart $name.service" ]
  [ -L "$enabled" ]

  echo "$name: nothing is restarted or stopped where policy-rc.d forbids it"
  printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d"
  chmod +x "$root/usr/sbin/policy-rc.d"
  [ "$(calls_of --install "$work/$name.deb")" = daemon-reload ]
  [ "$(calls_of --remove "$name")" = daemon-reload ]

  echo "$name: purging disables the service"
  [ -z "$(calls_of --purge "$name")" ]
  [ ! -L "$enabled" ]
done
