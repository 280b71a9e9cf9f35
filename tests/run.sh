#!/usr/bin/env bash
# The steps of `make test`, in an order that keeps all cores busy. Each step is a target of the Makefile.
# Usage: run.sh [--skip-unchanged]   the option lets a suite of suites.toml run short
set -euo pipefail
cd "$(dirname "$0")/.."
run=$PWD/target/test-run
rm -rf "$run"
mkdir -p "$run"
export CHARTER_TEST_RECORDS=$run/records

# Runs a target, or records it as skipped if one of the tools is missing. The report says whether it failed.
step() { # target, tools
  local began=$SECONDS tool outcome=passed
  for tool in "${@:2}"; do
    if [ -e "target/tools/missing/$tool" ]; then
      printf 'skipped\t0\t0\t%s\tstep %s\n' "$tool" "$1" >>"$CHARTER_TEST_RECORDS"
      return
    fi
  done
  tests/tools/record.sh --step "$1" "${niceness[@]}" make --no-print-directory --silent "$1" || outcome=failed
  echo "$1 $outcome in $((SECONDS - began)) s"
}
niceness=(env)

has_failed() { grep -q $'^failed\t.*\tstep '"$1\$" "$CHARTER_TEST_RECORDS"; }

# A job has a process group of its own, so that all of it ends with this script. Its output follows when it is done.
job=
start_job() { # function
  set -m
  "$1" >"$run/job.log" 2>&1 </dev/null &
  job=$!
  set +m
}
finish_job() {
  wait "$job"
  job=
  cat "$run/job.log"
}
trap '[ -z "$job" ] || kill -- "-$job"' EXIT

prepare() {
  step setup
  step go-module go
  step python-actor componentize
}

# These take only the time that the tests leave while they wait.
lint() {
  niceness=(nice -n 19)
  step lint-rust
  step doc-tests
  step lint-dashboard dashboard-tools
  step lint-api node-tools
  step lint-shell shellcheck
  step lint-python componentize api-clients
  step lint-packaging componentize chart-tests
  step lint-sdk-python componentize sdk-python
  step lint-sdk-typescript sdk-typescript
  step lint-sdk-go go sdk-go-drivers
  step lint-dependencies cargo-deny
  step lint-guests guest-compiler
}

echo "Compiling. Meanwhile, the missing tools are put into target/tools: see ${run#"$PWD"/}/job.log"
start_job prepare
step build
finish_job
if has_failed build || has_failed setup; then exit 1; fi
if [ -e target/tools/missing/nextest ]; then
  echo "No test can run without nextest: $(cat target/tools/missing/nextest)" >&2
  exit 1
fi
make --no-print-directory --silent test-programs
xtask=${CARGO_TARGET_DIR:-target}/debug/examples/xtask
"$xtask" suites plan "$run" "$@"

start_job lint
FILTER=$(cat "$run/filter") step tests
if [ -e "$run/short/browser" ]; then
  TESTS="quickstart units.spec typed.spec $(cat "$run/screens")"
  export TESTS
fi
step browser dashboard-tools node-tools chromium postgres nats minetest go caddy faketime
step sdk-rust python
if [ ! -e "$run/short/sdks" ]; then
  step sdk-python sdk-python postgres utilities
  step sdk-typescript python sdk-typescript postgres
  step sdk-go python go sdk-go-drivers postgres
fi
step packages packaging python
if [ ! -e "$run/short/charts" ]; then
  TESTS='' step charts chart-tests helm image-tools kubernetes promtool postgres nats mount network-namespaces
fi
finish_job

echo
echo "The run took $SECONDS s."
"$xtask" suites report "$run"
