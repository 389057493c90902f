install_package() {
  dpkg --install "$1"/packages/skep_*.deb >/run/dpkg 2>&1 || {
    cat /run/dpkg
    return 1
  }
}

containers() {
  for conmon in $(pgrep -x conmon); do
    pgrep -P "$conmon"
  done | sort | tr '\n' ' '
}

docker_kind() {
  if cmp -s /usr/bin/docker /usr/lib/skep/libexec/docker; then echo stub; else cat /usr/bin/docker 2>/dev/null || echo none; fi
}

# This host has no Docker CLI until a stand-in for its package is installed.
rm -f /usr/bin/docker /usr/local/bin/docker
mkdir -p /tmp/cli/DEBIAN /tmp/cli/usr/bin
echo real >/tmp/cli/usr/bin/docker
printf 'Package: test-cli\nVersion: 1\nArchitecture: all\nMaintainer: a <a@b.test>\nDescription: CLI\nReplaces: docker.io, docker-cli, docker-ce-cli\n' >/tmp/cli/DEBIAN/control
dpkg-deb --build /tmp/cli /tmp/cli.deb >/dev/null

# Minimal hosts have no time zone data.
rm -rf /usr/share/zoneinfo/*

# The host's own PostgreSQL. It leaves 127.0.0.1:5432 free, so a second server could listen there.
host_bin=$(ls -d /usr/lib/postgresql/*/bin | tail -1)
install -d -o postgres /run/postgresql
runuser -u postgres -- "$host_bin/initdb" --no-sync --auth=trust --locale=C /tmp/host-data >/dev/null
runuser -u postgres -- "$host_bin/pg_ctl" start -s -D /tmp/host-data -l /tmp/host-log -o '-h 127.0.0.2'
host_database() {
  "$host_bin/psql" -h 127.0.0.2 -U postgres -Atc 'select pg_postmaster_start_time(), pg_conf_load_time(),
    (select count(*) from pg_class), (select count(*) from pg_database), (select count(*) from pg_roles)'
}
host_before=$(host_database)

install_package "$1"
run_swarm

echo "ping: $(printf 'GET /_ping HTTP/1.0\r\n\r\n' | docker system dial-stdio | tail -1)"
kinds=$(docker_kind)
dpkg --install /tmp/cli.deb >/run/dpkg 2>&1 || cat /run/dpkg

before=$(containers)
install_package "$1"
echo "containers: $(echo "$before" | wc -w), after an upgrade $([ "$before" = "$(containers)" ] && echo the same || echo others)"
kinds="$kinds $(docker_kind)"
dpkg --remove test-cli >/run/dpkg 2>&1 || cat /run/dpkg
kinds="$kinds $(docker_kind)"

# The route of an encrypted network, and one of another program.
ip route add blackhole 10.0.9.0/24 metric 5300
ip route add blackhole 192.0.2.0/24
dpkg --remove skep >/run/dpkg 2>&1 || cat /run/dpkg
echo "docker: $kinds $(docker_kind)"
echo "running: $(pgrep -x 'conmon|postgres|node|MainThread|sleep' | grep -cvxF "$(pgrep -u postgres)")"
echo "links: $(ip -o link show | grep -c ': sk')"
echo "tables: $(nft list tables | grep -c skep)"
echo "rules: $(ip rule show | grep -vcE 'lookup (local|main|default)')"
echo "blackholes: $(ip route show type blackhole | xargs)"
echo "cgroups: $(ls -d /sys/fs/cgroup/skep /sys/fs/cgroup/*/skep /sys/fs/cgroup/skep-system /sys/fs/cgroup/*/skep-system 2>/dev/null | wc -l)"
echo "programs: $(ls -d /usr/lib/skep /usr/bin/swarm 2>/dev/null | wc -l)"
echo "data: $([ -d /var/lib/skep/node ] && echo kept || echo gone)"

dpkg --purge skep >/run/dpkg 2>&1 || cat /run/dpkg
echo "left: $(ls -A /var/lib/skep /etc/skep 2>/dev/null | grep -v : | wc -w), user $(getent passwd skep || echo none)"
echo "hostDatabase: $([ "$host_before" = "$(host_database)" ] && echo unchanged || echo changed)"
