#!/bin/sh
# Installs Skep on a host with systemd, or upgrades it: sh install.sh [--check | --uninstall [--purge]]
set -e
# The manager does not run as root, and must be able to read the installed files.
umask 022

# @host.sh@

here=$(dirname "$(readlink -f "$0")")
files=$here/files
library=/usr/lib/skep
# Files installed outside $library. An uninstall removes them, and an upgrade removes the obsolete ones.
list=$library/installed-files
# Directories that were created for those files. An uninstall removes the empty ones.
directories=$library/created-directories
# Pristine copy of the configuration. An upgrade replaces only unmodified files.
shipped=$library/shipped

fail() {
  echo "install.sh: $*" >&2
  exit 1
}

# Prints the package that provides a program on this distribution.
package_of() {
  case "$manager:$1" in
    *:nft) echo nftables ;;
    apt-get:ip) echo iproute2 ;;
    zypper:ip | pacman:ip) echo iproute2 ;;
    *:ip) echo iproute ;;
    apt-get:pgrep | zypper:pgrep) echo procps ;;
    *:pgrep) echo procps-ng ;;
    apt-get:useradd) echo passwd ;;
    dnf:useradd) echo shadow-utils ;;
    *:useradd) echo shadow ;;
    apt-get:mount) echo mount ;;
    *:mount | *:nsenter) echo util-linux ;;
    *) echo "$1" ;;
  esac
}

check_programs() {
  manager=
  for one in apt-get dnf zypper pacman; do
    if [ -z "$manager" ] && command -v "$one" >/dev/null; then
      manager=$one
    fi
  done
  missing=
  for program in conmon nft ip nsenter mount pgrep useradd tar; do
    command -v "$program" >/dev/null || missing="$missing $(package_of "$program")"
  done
  command -v crun >/dev/null || command -v runc >/dev/null || missing="$missing crun"
  [ -n "$missing" ] || return 0
  case "$manager" in
    '') fail "these packages are missing:$missing" ;;
    pacman) fail "packages are missing; install them first: pacman -S$missing" ;;
    *) fail "packages are missing; install them first: $manager install$missing" ;;
  esac
}

# Prints the destination of a file. The new version of a modified configuration file gets the suffix .new.
target_of() {
  case "$1" in
    /etc/*)
      if [ -e "$1" ] && ! cmp -s "$1" "$shipped$1" && ! cmp -s "$1" "$files$1"; then
        echo "Keeping the modified $1; the new version is $1.new" >&2
        echo "$1.new"
        return
      fi
      ;;
  esac
  echo "$1"
}

# Creates a directory and its parents, and prints those that did not exist.
create_directory() {
  [ ! -d "$1" ] || return 0
  create_directory "$(dirname "$1")"
  mkdir "$1"
  echo "$1"
}

install_files() {
  rm -rf "$library.new"
  mkdir -p "$library.new/shipped"
  cp -R "$files$library/." "$library.new/"
  cp "$here/install.sh" "$library.new/"
  [ ! -d "$files/etc" ] || cp -R "$files/etc" "$library.new/shipped/"
  # tar applies the umask of an ordinary user who unpacks the archive.
  chmod -R go+rX "$library.new"
  (cd "$files" && find . -type f) | sed 's/^\.//' | grep -v "^$library/" >"$library.new/installed-files"
  old=/dev/null
  [ ! -f "$list" ] || old=$list
  grep -v '^/etc/' "$old" | grep -vxFf "$library.new/installed-files" | while read -r path; do
    rm -f "$path"
  done
  { [ ! -f "$directories" ] || cat "$directories"; } >"$library.new/created-directories"
  while read -r path; do
    create_directory "$(dirname "$path")" >>"$library.new/created-directories"
    target=$(target_of "$path")
    cp "$files$path" "$target.part"
    chmod go+rX "$target.part"
    mv -f "$target.part" "$target"
  done <"$library.new/installed-files"
  # The running manager needs the old files until swarmd restarts it, so keep them until the next upgrade.
  rm -rf "$library.old"
  [ ! -e "$library" ] || mv -T "$library" "$library.old"
  mv -T "$library.new" "$library"
  # SELinux labels executables by their path.
  ! command -v restorecon >/dev/null || restorecon -R "$library" /usr/bin/swarm /usr/bin/swarmd || true
}

# --purge also works after the programs have been uninstalled.
uninstall() {
  [ -e "$library" ] || [ "$1" = --purge ] || fail "Skep is not installed"
  stop_everything
  remove_docker_stub
  if has_systemd && [ -n "$ENABLED" ]; then
    systemctl disable --quiet $ENABLED 2>/dev/null || true
  fi
  if [ -f "$list" ]; then
    grep -v '^/etc/' "$list" | xargs -d '\n' rm -f
  fi
  if [ -f "$directories" ]; then
    LC_ALL=C sort -r "$directories" | xargs -d '\n' rmdir 2>/dev/null || true
  fi
  rm -rf "$library" "$library.old"
  if [ "$1" = --purge ]; then
    rm -rf /etc/skep /etc/needrestart/conf.d/skep.conf /etc/needrestart/conf.d/skep.conf.new
    # They are empty unless needrestart is installed.
    rmdir /etc/needrestart/conf.d /etc/needrestart 2>/dev/null || true
    purge_data
  fi
  ! has_systemd || systemctl daemon-reload
}

# Preflight checks. They run before anything is modified.
check_host() {
  has_systemd || fail "this host does not run systemd; start the programs in /usr/lib/skep with your init system, or install the npm package"
  [ "$(uname -m)" = "@MACHINE@" ] || fail "this package is for @MACHINE@, but this host is $(uname -m)"
  [ -d "$files" ] || fail "run install.sh from the unpacked archive; this copy only supports --uninstall"
  check_programs
  [ ! -f "$list" ] || check_upgrade_from "$(/usr/bin/swarm --version 2>/dev/null)"
}

[ "$(id -u)" = 0 ] || fail "must run as root"
[ ! -e "$library" ] || [ -f "$list" ] ||
  fail "$library was installed by the package manager: use the package manager to upgrade or remove it"
case "$1:$2" in
  --check:) check_host ;;
  :)
    check_host
    state=first
    [ ! -e "$library" ] || state=again
    install_files
    make_user
    add_docker_stub
    start_units "$state"
    command -v wg >/dev/null ||
      echo "install.sh: wg is missing; install wireguard-tools, which a cluster on public addresses needs for encryption" >&2
    echo "Skep @VERSION@ is installed. Create a cluster with: swarm init"
    ;;
  --uninstall: | --uninstall:--purge) uninstall "$2" ;;
  *) fail "usage: sh install.sh [--check | --uninstall [--purge]]" ;;
esac
