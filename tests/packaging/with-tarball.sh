# This host has no systemd.
mkdir -p /run/systemd/system /tmp/bin
ln -s /bin/true /tmp/bin/systemctl
PATH=/tmp/bin:$PATH

# Skep installs a file in each of these directories. Only the last one exists on this host, and it is empty.
rm -rf /etc/needrestart /usr/lib/firewalld /usr/lib/NetworkManager
mkdir -p /usr/lib/NetworkManager/conf.d

inventory() {
  # useradd keeps backups such as /etc/passwd-.
  find /etc /usr/bin /usr/lib /usr/share -maxdepth 3 ! -name '*-' | sort
}

# Hardened hosts have this umask. tar applies it for every user except root.
umask 077
tar --no-same-permissions -xf "$1"/packages/skep-*.tar.?z -C /tmp
inventory >/run/before
sh /tmp/skep-*/install.sh >/dev/null
echo "swarm: $(runuser -u skep -- swarm --version)"
echo "unreadable: $(inventory | comm -13 /run/before - | xargs -I {} find {} -maxdepth 0 ! -perm -o+r | xargs)"

echo '# modified' >>/etc/skep/swarmd.yaml
sh /tmp/skep-*/install.sh >/dev/null
sh /usr/lib/skep/install.sh --uninstall
echo "settings: $(tail -n 1 /etc/skep/swarmd.yaml)"

sh /tmp/skep-*/install.sh --uninstall --purge
echo "changed: $(inventory | comm -3 /run/before - | xargs)"
