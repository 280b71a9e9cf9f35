#!/usr/bin/env bash
# What every transcript starts with. ada is the administrator. The scripts ./fatima and ./petra run `charter` as them.
set -euo pipefail
password='correct horse battery staple'
charter setup --username ada --password-stdin <<<"$password"
charter application catalog apply "$(dirname "$0")/../../../examples/minecraft.yaml"
charter object folder create eu
charter object create server:lobby --in eu
charter role create gamer --scope object -p minecraft.server.read -p minecraft.server.restart
for user in alice bob fatima petra; do charter user create $user; done
charter group create ops
charter group add ops alice
charter grant allow group:ops --role gamer --on folder:eu
for user in fatima petra; do
  printf '#!/bin/sh\nCHARTER_CONFIG=%s.toml exec charter "$@"\n' $user >$user
  chmod +x $user
  link=$(charter user reset-link $user | grep -o 'ch[a-z]_[A-Za-z0-9_-]*')
  printf '%s\n%s\n' "$link" "$password" | ./$user account reset-password --stdin
  ./$user login $user --password-stdin <<<"$password"
done
