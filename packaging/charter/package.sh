#!/usr/bin/env bash
# Packs a built `charter` as an archive and a Debian package. Run it from the root of the checkout.
# Usage: package.sh BINARY FOLDER [options of dpkg-deb]
set -euo pipefail
umask 022
binary=$1 out=$2
shift 2
deploy=packaging/charter
tree=target/package-tree

rm -rf "$tree"
mkdir -p "$out" "$tree"/share/{bash-completion/completions,zsh/vendor-completions,fish/vendor_completions.d}
install -D --strip "$binary" "$tree/bin/charter"
install -D --strip "$binary-module-minetest" "$tree/libexec/charter/charter-module-minetest"
install -D --strip "$binary-module-acl" "$tree/libexec/charter/charter-module-acl"
install -Dm644 -t "$tree/share/charter/proto" crates/extensions/module-protocol/proto/{module,runtime}.proto crates/extensions/plugin/proto/*
install -Dm644 -t "$tree/share/charter/monitoring" "$deploy"/monitoring/*
install -Dm644 -t "$tree/lib/systemd/system" "$deploy"/{charter,charter-feed@,charter-sync@}.service
install -Dm644 "$deploy/charter.sysusers" "$tree/lib/sysusers.d/charter.conf"
install -Dm644 "$deploy/charter.tmpfiles" "$tree/lib/tmpfiles.d/charter.conf"
install -Dm644 -t "$tree/share/doc/charter" LICENSE "$deploy/charter.toml"
"$binary" completions bash >"$tree/share/bash-completion/completions/charter"
"$binary" completions zsh >"$tree/share/zsh/vendor-completions/_charter"
"$binary" completions fish >"$tree/share/fish/vendor_completions.d/charter.fish"
"$binary" man-pages "$tree/share/man/man1"
gzip -9n "$tree"/share/man/man1/*
python3 packaging/charter/describe_tree.py charter "$tree"

name=charter-$("$binary" --version | cut -d' ' -f2)-linux-$(uname -m)
tar -C "$tree" --sort=name --owner=0 --group=0 --transform "s,^,$name/," -czf "$out/$name.tar.gz" \
  bin lib libexec share
install -Dm640 "$deploy/charter.toml" "$tree/etc/charter/charter.toml"
packaging/charter/build-deb.sh "$tree" packaging/charter "$("$binary" --version | cut -d' ' -f2)" "$out" "$@"
ls "$out"/charter[-_][0-9]*
