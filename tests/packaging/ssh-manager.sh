# First host of a swarm. It adds the host at 10.9.8.2 and removes it again. The directory $1 has the package and the keys.
place=$1
target=ssh://root@10.9.8.2
ip link delete eth0
hostname one

dpkg --install "$place"/packages/skep_*.deb >/run/dpkg 2>&1 || {
  cat /run/dpkg
  exit 1
}
swarmd --cgroup-parent=/skep-one >/run/log 2>&1 &
wait_for test -S /run/skep/skep.sock
swarm init --advertise-addr 10.9.8.1 >/run/init || {
  cat /run/log
  exit 1
}

rm -rf /root/.ssh
mkdir -m 700 /root/.ssh
on_target() {
  ssh -i "$place/key" -o BatchMode=yes root@10.9.8.2 "$@"
}
add() {
  swarm node add --identity "$place/key" --label zone=east "$@" $target </dev/null
}

wait_for bash --norc -c 'exec 3<>/dev/tcp/10.9.8.2/22'
echo "stranger: $(add 2>&1 | grep -o 'Host key verification failed.*')"
echo "10.9.8.2 $(cut -d' ' -f1,2 "$place/host-key.pub")" >/root/.ssh/known_hosts
echo "refused: $(add 2>&1 | grep 'start-command')"

# The package is rebuilt from the local installation.
echo "added: $(add --start-command start-swarmd 2>/run/progress | tail -n 1)"
echo "progress: $(tr '\n' '|' </run/progress)"
echo "again: $(add --start-command start-swarmd 2>&1 | tail -n 1)"
echo "nodes: $(swarm node ls --quiet | wc -l)"
echo "label: $(swarm node inspect --format '{{.Spec.Labels.zone}}' two)"
echo "version: $(on_target swarm --version)"

echo "removed: $(swarm node rm --uninstall --purge --identity "$place/key" two $target 2>/run/progress | tail -n 1)"
echo "removal: $(tr '\n' '|' </run/progress)"
echo "remaining: $(swarm node ls --quiet | wc -l)"
echo "left: $(on_target 'ls -A /usr/lib/skep /usr/bin/swarm /var/lib/skep /etc/skep /var/tmp/skep-package.* 2>/dev/null' | grep -v : | wc -w)"
echo "sockets: $(ls -d /tmp/skep-ssh-* /tmp/skep-package-* 2>/dev/null | wc -l)"
