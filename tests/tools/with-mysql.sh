#!/usr/bin/env bash
# Runs a command with a new MySQL and a new MariaDB on loopback, and removes both afterwards. The command finds them in
# CHARTER_TEST_MYSQL_URL and CHARTER_TEST_MARIADB_URL. Each has the empty database `test`.
# Usage: with-mysql.sh COMMAND...
set -euo pipefail
# shellcheck source=tests/tools/environment.sh
source "$(dirname "$0")/environment.sh"

WAIT_SECONDS_MAX=120
data=$(mktemp -d)
servers=()
clean_up() {
  # The data is removed, so the servers need not write it first.
  if [ ${#servers[@]} != 0 ]; then kill -KILL "${servers[@]}" 2>/dev/null || true; fi
  wait 2>/dev/null
  rm -rf "$data"
}
trap clean_up EXIT

fail() { # name, fault
  echo "$1 $2. If it is not installed, run: tests/tools/setup.sh $1" >&2
  cat "$data/$1.log" >&2
  exit 1
}

free_port() {
  python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])'
}

# Starts a server, and sets `url` when it is ready. The client has the name of the tool.
start() { # tool, program, options
  local port began=$SECONDS
  port=$(free_port)
  "$2" --no-defaults --user="$(id -un)" --datadir="$data/$1" --socket="$data/$1.sock" --bind-address=127.0.0.1 \
    --port="$port" --skip-log-bin --innodb-flush-method=nosync --innodb-doublewrite=0 --innodb-buffer-pool-size=512M \
    --performance-schema=ON "${@:3}" >>"$data/$1.log" 2>&1 &
  servers+=($!)
  until "$1" --no-defaults --socket="$data/$1.sock" --user=root --execute='CREATE DATABASE test CHARSET utf8mb4' \
    2>>"$data/$1.log"; do
    kill -0 "${servers[-1]}" 2>/dev/null || fail "$1" 'has ended'
    [ $((SECONDS - began)) -lt $WAIT_SECONDS_MAX ] || fail "$1" 'does not answer'
    sleep 0.2
  done
  url=mysql://root@127.0.0.1:$port/test
}

mysqld --no-defaults --initialize-insecure --user="$(id -un)" --datadir="$data/mysql" --innodb-flush-method=nosync \
  >"$data/mysql.log" 2>&1 || fail mysql 'could not create its data'
start mysql mysqld --mysqlx=OFF
export CHARTER_TEST_MYSQL_URL=$url

mariadb-install-db --no-defaults --datadir="$data/mariadb" --auth-root-authentication-method=normal --skip-test-db \
  --skip-name-resolve >"$data/mariadb.log" 2>&1 || fail mariadb 'could not create its data'
start mariadb mariadbd
export CHARTER_TEST_MARIADB_URL=$url

"$@"
