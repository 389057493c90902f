# Installs the packages over a fake release 0.3.0, whose swarmd only sleeps.
library=/usr/lib/skep
mkdir -p /run/systemd/system /tmp/bin /tmp/old/DEBIAN /tmp/old$library/bin /tmp/old$library/agent/dist /tmp/old/usr/bin
ln -s /bin/true /tmp/bin/systemctl
PATH=/tmp/bin:$PATH
cp /bin/sh /tmp/old$library/bin/node
echo 'while sleep 1; do :; done' >/tmp/old$library/agent/dist/swarmd.mjs
printf '#!/bin/sh\necho 0.3.0+20260101000000.75cbe27\n' >/tmp/old/usr/bin/swarm
chmod 755 /tmp/old/usr/bin/swarm

# $1 names the package, and the other arguments install it.
try_upgrade() {
  name=$1
  shift
  $library/bin/node -e $library/agent/dist/swarmd.mjs >/dev/null 2>&1 &
  swarmd=$!
  before=$(find $library* /etc/skep -type f 2>/dev/null | sort)
  ! "$@" >/tmp/log 2>&1 || echo "${name}Error: installed while swarmd was running"
  echo "${name}Message: $(grep -o 'stop Skep on all.*' /tmp/log)"
  [ "$before" = "$(find $library* /etc/skep -type f 2>/dev/null | sort)" ] || echo "${name}Error: files have changed"
  kill $swarmd
  wait $swarmd || true
  "$@" >/dev/null
  echo "${name}Version: $(swarm --version)"
}

printf 'Package: skep\nVersion: 0.3.0+20260101000000.75cbe27\nArchitecture: all\nMaintainer: none\nDescription: fake\n' >/tmp/old/DEBIAN/control
dpkg-deb --build /tmp/old /tmp/old.deb >/dev/null
dpkg --install /tmp/old.deb >/dev/null
try_upgrade deb dpkg --force-depends --install "$1"/packages/skep_*.deb
dpkg --purge skep >/dev/null

cp -R /tmp/old/usr/. /usr/
echo /usr/bin/swarm >$library/installed-files
tar -xf "$1"/packages/skep-*.tar.?z -C /tmp
try_upgrade tar sh /tmp/skep-*/install.sh
