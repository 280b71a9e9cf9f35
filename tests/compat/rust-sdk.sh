#!/usr/bin/env bash
# Runs the tests that the previous release had for the Rust SDK, with today's SDK and server.
# `make sdk-compat-rust` calls it with cargo's options for the tests' build. The sources come from the clone's history.
#
# Cargo would compile most crates again for a package outside the workspace. So the sources are copied into today's
# package, where cargo finds them as a further test program, and are removed afterwards.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/compat/previous-release.sh
source tests/compat/previous-release.sh

tests=crates/sdk/client/tests/earlier
trap 'rm -rf "$tests"' EXIT
mkdir "$tests"
git archive "$previous:crates/sdk/client/tests/client" | tar -x --touch -C "$tests"
# This file starts a server from crates that are not promised, and has no test.
cp crates/sdk/client/tests/client/server.rs "$tests"
# A test compares the README's example with its own source, so it needs the README of its release.
git show "$previous:crates/sdk/client/README.md" >"$tests/README.txt"
sed -i.before 's|"../../README.md"|"README.txt"|' "$tests"/*.rs
# These are the upgrade steps of CHANGELOG.md, as a user of the SDK would take them.
patch --silent --strip=1 --directory="$tests" <tests/compat/rust-sdk-upgrade.patch
cargo test --quiet "$@" --test earlier
