/**
 * Scripts that run as root on a host that is added or removed. They use only POSIX sh and programs that every
 * distribution has. remote-script.ts sets their variables.
 */

/** Detects how the user becomes root, and prints a `Privilege`. */
export const DETECT_PRIVILEGE = `
if [ "$(id -u)" = 0 ]; then
  echo root
elif ! command -v sudo >/dev/null; then
  echo none
elif sudo -k -n true 2>/dev/null; then
  echo sudo
else
  echo sudo-password
fi
`;

/**
 * Inspects the host without changing it, and prints `name=value` lines. `managers` is a space-separated list of
 * addresses.
 */
export const INSPECT = `
export LC_ALL=C
say() {
  printf '%s=%s\\n' "$1" "$2"
}

# $1: host:port. Prints nothing if the host has no tool for the check.
reaches() {
  port=\${1##*:}
  host=\${1%:*}
  host=\${host#[}
  host=\${host%]}
  if command -v bash >/dev/null && command -v timeout >/dev/null; then
    # Under sshd, bash would run ~/.bashrc first, which can take longer than the timeout.
    timeout 5 bash --norc -c 'exec 3<>"/dev/tcp/$0/$1"' "$host" "$port" 2>/dev/null
  elif command -v nc >/dev/null; then
    nc -z -w 5 "$host" "$port" 2>/dev/null
  else
    return 0
  fi
}

say clock "$(date +%s)"
say system "$(. /etc/os-release 2>/dev/null && echo "$PRETTY_NAME")"
say machine "$(uname -m)"
say kernel "$(uname -r)"
[ ! -d /run/systemd/system ] || say systemd yes
for one in apt-get dnf zypper pacman; do
  if command -v "$one" >/dev/null; then
    say installer "$one"
    break
  fi
done
if grep -q 'overlay$' /proc/filesystems || modprobe -n overlay 2>/dev/null; then
  say overlay yes
fi
say usr "$(df -Pk /usr | awk 'NR == 2 { print $4 }')"
say data "$(df -Pk /var/lib | awk 'NR == 2 { print $4 }')"
if command -v swarm >/dev/null; then
  say skep "$(swarm --version 2>/dev/null)"
  say info "$(swarm --host unix:///run/skep/skep.sock info --format json 2>/dev/null | tr -d '\\n')"
elif command -v docker >/dev/null; then
  say docker "$(timeout 5 docker info --format '{{.Swarm.LocalNodeState}}' 2>/dev/null)"
fi
if [ -f /usr/lib/skep/installed-files ]; then
  say means archive
elif [ -d /usr/lib/skep ]; then
  say means deb
fi
for manager in $managers; do
  reaches "$manager" && say reaches "$manager"
done
exit 0
`;

/** Helpers for the scripts that change the host. */
const PRELUDE = `
export LC_ALL=C
fail() {
  echo "$*" >&2
  exit 1
}
# Extracts the error from a long output. apt marks its error lines.
reason() {
  grep '^E: ' "$1" || tail -n 5 "$1"
}
`;

/**
 * Reads a package of `size` bytes from stdin into the file `name`, and installs it with its dependencies. A failure
 * leaves only the dependencies that were already installed.
 */
export const INSTALL = `${PRELUDE}
folder=$(mktemp -d /var/tmp/skep-package.XXXXXX) || fail "cannot create a directory in /var/tmp"
trap 'rm -rf "$folder"' EXIT
trap 'exit 129' HUP INT TERM
log=$folder/log
cat >"$folder/$name" || fail "cannot write the package to /var/tmp"
[ "$(wc -c <"$folder/$name")" -eq "$size" ] || fail "the package upload is incomplete"

# Never removes other packages, and keeps modified configuration. Automatic upgrades often hold the lock on a new server.
with_apt() {
  DEBIAN_FRONTEND=noninteractive apt-get -y --no-remove -o DPkg::Lock::Timeout=300 \\
    -o Dpkg::Options::=--force-confold "$@" </dev/null >"$log" 2>&1
}

install_deb() {
  chmod 755 "$folder"
  with_apt install "$folder/$name" || { with_apt update && with_apt install "$folder/$name"; } ||
    fail "apt-get: $(reason "$log")"
}

# install.sh prints the command that installs the missing dependencies.
install_archive() {
  tar -xf "$folder/$name" -C "$folder" || fail "cannot extract the archive"
  set -- "$folder"/*/install.sh
  [ -f "$1" ] || fail "install.sh not found in the archive"
  sh "$1" </dev/null >"$log" 2>&1 && return
  missing=$(sed -n 's/.*install them first: //p' "$log")
  case "$missing" in
    'apt-get install '*) with_apt update && with_apt install \${missing#apt-get install } ;;
    'dnf install '*) dnf -y install \${missing#dnf install } </dev/null >"$log" 2>&1 ;;
    'zypper install '*) zypper --non-interactive install \${missing#zypper install } </dev/null >"$log" 2>&1 ;;
    'pacman -S '*) pacman -S --noconfirm --needed \${missing#pacman -S } </dev/null >"$log" 2>&1 ;;
    *) false ;;
  esac || fail "$(reason "$log")"
  sh "$1" </dev/null >"$log" 2>&1 || fail "$(reason "$log")"
}

case "$name" in
  *.deb) install_deb ;;
  *) install_archive ;;
esac
`;

/** Starts swarmd with systemd or the command `start`, and waits until it responds. */
export const START = `${PRELUDE}
answers() {
  swarm --host unix:///run/skep/skep.sock info >/dev/null 2>&1
}
answers && exit 0
if [ -n "$start" ]; then
  sh -c "$start" </dev/null >/dev/null 2>&1 || fail "the start command failed: $start"
else
  systemctl enable --quiet --now skep.socket skep.service || fail "cannot start skep.service; see journalctl -u skep"
fi
tries=60
until answers; do
  tries=$((tries - 1))
  [ "$tries" -gt 0 ] || fail "swarmd is not responding: \${start:-see journalctl -u skep}"
  sleep 1
done
`;

/** Joins a cluster with the JSON body `request`, and prints the host status. */
export const JOIN = `
printf '%s' "$request" | swarm --host unix:///run/skep/skep.sock node join-by-request
`;

/** Leaves the cluster. Retries, because a demoted manager learns of its new role after a few seconds. */
export const LEAVE = `${PRELUDE}
tries=30
until output=$(swarm --host unix:///run/skep/skep.sock leave 2>&1); do
  tries=$((tries - 1))
  [ "$tries" -gt 0 ] || fail "$output"
  sleep 1
done
`;

/** Uninstalls Skep by the method that installed it. `purge` also deletes all data. */
export const UNINSTALL = `${PRELUDE}
log=$(mktemp) || fail "cannot create a file in /tmp"
trap 'rm -f "$log"' EXIT
state=$(dpkg-query --show --showformat '\${db:Status-Status}' skep 2>/dev/null)
case "$state:$purge" in
  :* | not-installed:*)
    if [ -f /usr/lib/skep/install.sh ]; then
      sh /usr/lib/skep/install.sh --uninstall $purge </dev/null >"$log" 2>&1 || fail "$(reason "$log")"
    fi
    exit
    ;;
  config-files:) exit ;;
  *:--purge) verb=purge ;;
  *) verb=remove ;;
esac
DEBIAN_FRONTEND=noninteractive apt-get -y -o DPkg::Lock::Timeout=300 "$verb" skep </dev/null >"$log" 2>&1 ||
  fail "apt-get: $(reason "$log")"
`;
