#!/usr/bin/env bash
# Packs the agent beside a built `charter` as an archive and a Debian package. Run it from the root of the checkout.
# Usage: package.sh BINARY FOLDER [options of dpkg-deb]
set -euo pipefail
umask 022
binary=$1 out=$2
shift 2
deploy=packaging/agent
tree=target/agent-package-tree

rm -rf "$tree"
mkdir -p "$out"
install -D --strip "$binary-agent" "$tree/bin/charter-agent"
install -D --strip "$binary-runtime-minetest" "$tree/libexec/charter-agent/charter-runtime-minetest"
install -D --strip "$binary-runtime-acl" "$tree/libexec/charter-agent/charter-runtime-acl"
install -D --strip "$binary-runtime-actors" "$tree/libexec/charter-agent/charter-runtime-actors"
install -D --strip "$binary-actors" "$tree/bin/charter-actors"
install -Dm644 -t "$tree/lib/systemd/system" "$deploy/charter-agent.service"
install -Dm644 "$deploy/charter-agent.sysusers" "$tree/lib/sysusers.d/charter-agent.conf"
install -Dm644 "$deploy/charter-agent.tmpfiles" "$tree/lib/tmpfiles.d/charter-agent.conf"
install -Dm644 -t "$tree/share/doc/charter-agent" LICENSE docs/modules/agents.md docs/deploys/actor-nodes.md
python3 packaging/charter/describe_tree.py charter-agent "$tree"

name=$("$binary-agent" --version | tr ' ' -)-linux-$(uname -m)
tar -C "$tree" --sort=name --owner=0 --group=0 --transform "s,^,$name/," -czf "$out/$name.tar.gz" bin lib libexec share
packaging/charter/build-deb.sh "$tree" packaging/agent "$("$binary" --version | cut -d' ' -f2)" "$out" "$@"
ls "$out"/charter-agent[-_]*
