#!/usr/bin/env bash
# Runs the cases of releases 0.3.0 and 0.4.0 with their SDKs for Python, TypeScript and Go against this server.
# `make sdk-compat` calls it. The SDKs come from the history of the clone.
set -euo pipefail
cd "$(dirname "$0")/../.."
checkout=$PWD
releases=(5e98c12 c6ca00b)
export CHARTER_PROGRAM=${CHARTER_PROGRAM:-$checkout/target/debug/charter}

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

for release in "${releases[@]}"; do
  git cat-file -e "$release^{commit}" || { echo "This clone lacks $release: run 'git fetch --unshallow'" >&2; exit 1; }
  sources=$scratch/$release
  mkdir -p "$sources/target"
  git archive "$release" sdks | tar -x -C "$sources"

  # The scripts of that release look for the tools beside their own sources.
  ln -s "$checkout/target/tools" "$sources/target/tools"
  ln -s "$checkout/sdks/typescript/node_modules" "$sources/sdks/typescript/node_modules"

  echo "The SDKs of $release:"
  (
    cd "$sources"
    python3 sdks/cases/run.py \
      --driver 'python=sdks/python/check.sh driver' \
      --driver 'typescript=sdks/typescript/check.sh driver' \
      --driver 'go=sdks/go/check.sh driver'
  ) || { echo "The SDKs of $release failed against this server." >&2; exit 1; }
done
