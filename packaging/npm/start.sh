#!/bin/sh
# Entry point of the npm package. Runs swarm or swarmd, depending on the name it is invoked by, on the bundled Node.
set -e
program=$(basename "$0")
root=$(dirname "$(dirname "$(dirname "$(readlink -f "$0")")")")

is_new_enough() {
  [ -x "$1" ] && "$1" -e 'process.exit(process.versions.node.split(".")[0] < 24 ? 1 : 0)'
}

find_node() {
  # The tarball has the first, and an installation from git has the second.
  for node in "$root"/bin/node "$root"/node_modules/node-linux-*/bin/node; do
    [ ! -x "$node" ] || return 0
  done
  node=$(command -v node || true)
  ! is_new_enough "$node" || return 0
  echo "$program: needs Node 24. Install it, or reinstall this package without --omit=optional." >&2
  exit 1
}

find_node
if [ "$program" = swarmd ]; then
  exec "$node" --max-semi-space-size=8 -- "$root/agent/dist/swarmd.mjs" "$@"
fi
exec "$node" -- "$root/apps/cli/dist/swarm-start.mjs" "$@"
