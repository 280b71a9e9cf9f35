#!/usr/bin/env bash
# Packs the connector and the plug-in beside a built `charter` as an archive and a Debian package. Run it from the root
# of the checkout. Usage: package.sh BINARY FOLDER [options of dpkg-deb]
set -euo pipefail
umask 022
binary=$1 out=$2
shift 2
tree=target/kubernetes-package-tree

rm -rf "$tree"
mkdir -p "$out"
install -D --strip -t "$tree/bin" "$binary-kubernetes" "$(dirname "$binary")/kubectl-escalate"
install -Dm644 -t "$tree/share/doc/charter-kubernetes" LICENSE docs/kubernetes.md
install -Dm644 -t "$tree/share/doc/charter-kubernetes/kubernetes" docs/kubernetes/*
install -Dm644 -t "$tree/share/doc/charter-kubernetes/reference" docs/reference/kubernetes-settings.md
python3 packaging/charter/describe_tree.py charter-kubernetes "$tree"

name=$("$binary-kubernetes" --version | tr ' ' -)-linux-$(uname -m)
tar -C "$tree" --sort=name --owner=0 --group=0 --transform "s,^,$name/," -czf "$out/$name.tar.gz" bin share
packaging/charter/build-deb.sh "$tree" packaging/kubernetes "$("$binary" --version | cut -d' ' -f2)" "$out" "$@"
ls "$out"/charter-kubernetes[-_]*
