# A new server with sshd, and without systemd.
ip link delete eth0
hostname two
# What the machine's packages recommend is not here, and there is no network to fetch it by.
echo 'APT::Install-Recommends "false";' >/etc/apt/apt.conf.d/99-test
cat >/usr/local/bin/start-swarmd <<'END'
#!/bin/sh
setsid swarmd --cgroup-parent=/skep-two >/run/log 2>&1 &
END
chmod 755 /usr/local/bin/start-swarmd

# A real sshd that takes the key of the test only, and nothing from this machine's configuration.
# An account without a password that was never locked, as on images for servers.
usermod --password '*' root
mkdir -p /run/sshd
exec /usr/sbin/sshd -D -e -f /dev/null -h "$1/host-key" -o ListenAddress=10.9.8.2 -o PidFile=none \
  -o StrictModes=no -o "AuthorizedKeysFile=$1/key.pub"
