#!/usr/bin/env bash
# Runs the cases of release 0.3.0 with its SDKs for Python, TypeScript and Go against this server.
# `make sdk-compat` calls it. The SDKs come from the history of the clone.
set -euo pipefail
cd "$(dirname "$0")/../.."
checkout=$PWD
release=5e98c12
export CHARTER_PROGRAM=${CHARTER_PROGRAM:-$checkout/target/debug/charter}

git cat-file -e "$release^{commit}" || { echo "This clone lacks $release: run 'git fetch --unshallow'" >&2; exit 1; }
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
git archive "$release" sdks | tar -x -C "$scratch"

# The scripts of that release look for the tools beside their own sources.
mkdir "$scratch/target"
ln -s "$checkout/target/tools" "$scratch/target/tools"
ln -s "$checkout/sdks/typescript/node_modules" "$scratch/sdks/typescript/node_modules"

cd "$scratch"
python3 sdks/cases/run.py \
  --driver 'python=sdks/python/check.sh driver' \
  --driver 'typescript=sdks/typescript/check.sh driver' \
  --driver 'go=sdks/go/check.sh driver'
