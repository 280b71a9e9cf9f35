#!/usr/bin/env bash
# Plays a company's year. README.md in this folder explains it, and `run.sh --help` lists the options.
# It needs `psql`, and a Python with httpx and nats-py: `python-with-clients` from `make setup`, or CHARTER_TEST_PYTHON.
# Usage: charter-services run -- tests/year/run.sh PROGRAM [OPTION...]
set -euo pipefail
checkout=$(cd "$(dirname "$0")/../.." && pwd)
export PATH=$checkout/target/tools/bin:$PATH

# The launcher of the tools sets its own PYTHONPATH, so ask it for that path and for the interpreter.
launcher=${CHARTER_TEST_PYTHON:-python-with-clients}
python=$("$launcher" -c 'import sys; print(sys.executable)')
packages=$("$launcher" -c 'import os; print(os.environ.get("PYTHONPATH", ""))')
export PYTHONPATH=$checkout/tests/fleet:$checkout/sdks/python/src${packages:+:$packages}
exec "$python" -B -u "$checkout/tests/year/main.py" "$@"
