# Fresh server with sshd and without systemd.
ip link delete eth0
hostname two
# Recommended packages are not installed, and there is no network to download them.
echo 'APT::Install-Recommends "false";' >/etc/apt/apt.conf.d/99-test
cat >/usr/local/bin/start-swarmd <<'END'
#!/bin/sh
setsid swarmd --cgroup-parent=/skep-two >/run/log 2>&1 &
END
chmod 755 /usr/local/bin/start-swarmd

# Run a real sshd that accepts only the test's key and ignores this machine's configuration.
# The root account has no password but is not locked, as on server images.
usermod --password '*' root
mkdir -p /run/sshd
exec /usr/sbin/sshd -D -e -f /dev/null -h "$1/host-key" -o ListenAddress=10.9.8.2 -o PidFile=none \
  -o StrictModes=no -o "AuthorizedKeysFile=$1/key.pub"
