#!/bin/sh
# Verifies the Node binary in ./node_modules, and links it to node_modules/node/bin/node on every architecture.
# It is a shell script because npm would run a Node script on the binary that is not verified yet.
set -e
pins=$(dirname "$0")/../packaging/pins/node.sha256
binary=node-linux-$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/')/bin/node

# The package is missing on other systems, and at the start of a global install from git.
[ -e "node_modules/$binary" ] || exit 0

checksum=$(sha256sum <"node_modules/$binary" | cut -d' ' -f1)
if ! grep -qxF "$checksum  $binary" "$pins"; then
  rm -f node_modules/.bin/node node_modules/node/bin/node
  echo "$binary has the checksum $checksum, which is not in packaging/pins/node.sha256." >&2
  echo "If you changed the Node version, update that file. Otherwise check your package mirror and run npm ci again." >&2
  exit 1
fi

mkdir -p node_modules/node/bin node_modules/.bin
rm -f node_modules/node/bin/node
ln "node_modules/$binary" node_modules/node/bin/node
# npm may remove this link when it skips the package of the other architecture.
ln -sf "../$binary" node_modules/.bin/node
