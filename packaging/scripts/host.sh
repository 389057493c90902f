# Shared code of the Debian maintainer scripts and install.sh. The build inlines it and fills in the unit lists.
# Units that an installation enables and starts.
ENABLED="@ENABLED@"
# Units that an upgrade restarts. The sockets stay open, and swarmd restarts the manager when the cluster can tolerate it.
RESTARTED="@RESTARTED@"
# Units that a removal stops.
ALL="@ALL@"

# Marker file. It exists while the package is removed but not purged.
REMOVED=/var/lib/skep/removed

has_systemd() {
  [ -d /run/systemd/system ]
}

# Debian's helpers work only in maintainer scripts, so install.sh must not use them.
can_use_helper() {
  [ -n "${DPKG_MAINTSCRIPT_PACKAGE:-}" ] && command -v "$1" >/dev/null
}

# Runs a systemctl command. Under dpkg, it respects policy-rc.d.
units() {
  if can_use_helper deb-systemd-invoke; then
    deb-systemd-invoke "$@" || true
  else
    systemctl "$@" || true
  fi
}

# Exits if $1 is the installed version, is before 0.4.0, and its swarmd runs. Such managers cannot be mixed with newer ones.
check_upgrade_from() {
  case "$1" in
    0.[0-3].*) ;;
    *) return 0 ;;
  esac
  pgrep --ns $$ --nslist pid -f '^/usr/lib/skep/bin/node .*/usr/lib/skep/agent/dist/swarmd\.mjs' >/dev/null || return 0
  cat >&2 <<EOF
skep: cannot upgrade version $1 while swarmd is running: stop Skep on all managers, then stop it on this host and install again; containers keep running
  Stop it with: systemctl stop skep.socket skep.service skep-manager.service
  When all managers are upgraded, start it with: systemctl start skep.service
EOF
  exit 1
}

# The manager and its database run as this user.
make_user() {
  if ! getent passwd skep >/dev/null; then
    group=--user-group
    getent group skep >/dev/null && group=--gid=skep
    useradd --system "$group" --home-dir /nonexistent --no-create-home --shell /usr/sbin/nologin skep
  fi
}

is_docker_stub() {
  [ ! -L "$1" ] && head -c 80 "$1" 2>/dev/null | grep -qa "^# Skep's stub of the Docker CLI"
}

# Installs the stub for ssh:// clients, unless the host has a Docker CLI. dpkg and rpm replace a file that no package owns,
# so the real CLI can be installed later. The stub is a copy, because cp would write through a link.
add_docker_stub() {
  target=/usr/bin/docker
  # pacman refuses to replace such a file.
  ! command -v pacman >/dev/null || target=/usr/local/bin/docker
  for other in /usr/bin/docker /usr/local/bin/docker /snap/bin/docker; do
    if { [ -e "$other" ] || [ -L "$other" ]; } && ! is_docker_stub "$other"; then
      return 0
    fi
  done
  install -m 755 /usr/lib/skep/libexec/docker "$target" || echo "skep: could not install $target for ssh:// clients" >&2
}

remove_docker_stub() {
  for stub in /usr/bin/docker /usr/local/bin/docker; do
    ! is_docker_stub "$stub" || rm -f "$stub"
  done
}

# Enables units only on first installation, so that an upgrade does not re-enable a disabled unit.
enable_units() {
  for unit in $ENABLED; do
    if can_use_helper deb-systemd-helper; then
      if deb-systemd-helper --quiet was-enabled "$unit"; then
        deb-systemd-helper enable "$unit" >/dev/null || true
      else
        deb-systemd-helper update-state "$unit" >/dev/null || true
      fi
    elif [ "$1" = first ]; then
      systemctl enable --quiet "$unit" || true
    fi
  done
}

# $1 is `first` after an installation and `again` after an upgrade. An upgrade does not affect running containers.
start_units() {
  enable_units "$1"
  if has_systemd && [ -n "$ENABLED" ]; then
    systemctl daemon-reload || true
    if [ "$1" = first ]; then
      units start $ENABLED
    else
      units try-restart $RESTARTED
    fi
  fi
}

stop_units() {
  if has_systemd && [ -n "$ALL" ]; then
    units stop $ALL
  fi
}

is_any_alive() {
  for pid in "$@"; do
    ! kill -0 "$pid" 2>/dev/null || return 0
  done
  return 1
}

# Sends SIGTERM to the given PIDs, and SIGKILL after $1 seconds.
end_processes() {
  seconds=$1
  shift
  [ $# -gt 0 ] || return 0
  kill -TERM "$@" 2>/dev/null || true
  while [ "$seconds" -gt 0 ] && is_any_alive "$@"; do
    sleep 1
    seconds=$((seconds - 1))
  done
  kill -KILL "$@" 2>/dev/null || true
}

# Stops the process in a pidfile, unless its PID has been reused.
end_recorded() {
  if read -r pid ticks 2>/dev/null <"$1" &&
    [ "$(cut -d' ' -f22 "/proc/$pid/stat" 2>/dev/null)" = "$ticks" ]; then
    end_processes 15 "$pid"
  fi
}

# Stops all containers. Each is the child of a conmon whose arguments name Skep's directories.
end_containers() {
  containers=
  for folder in /proc/[0-9]*; do
    if [ "$(cat "$folder/comm" 2>/dev/null)" = conmon ] &&
      tr '\0' '\n' 2>/dev/null <"$folder/cmdline" | grep -qE '^/(run|var/lib)/skep/'; then
      containers="$containers $(pgrep -P "${folder#/proc/}" | tr '\n' ' ')"
    fi
  done
  end_processes 10 $containers
}

# Removes the links, routing rules and firewall rules whose names and numbers Skep reserves.
remove_networks() {
  ip -o link show 2>/dev/null | sed -n 's/^[0-9]*: \(sk[bpvx][0-9a-z]*\)[@:].*/\1/p' | while read -r link; do
    ip link delete "$link" 2>/dev/null || true
  done
  for family in -4 -6; do
    # One table for containers, one for each remote host, and a goto rule that skips the latter.
    ip "$family" rule show 2>/dev/null |
      sed -nE 's/^([0-9]+):.* (lookup|goto) ([0-9]+).*/\1 \3/p' |
      awk '$1 >= 5300 && $1 <= 9396 && $2 >= 5300 && $2 <= 9396' | while read -r priority table; do
      ip "$family" rule delete priority "$priority" 2>/dev/null || true
      ip "$family" route flush table "$table" 2>/dev/null || true
    done
    # The subnets of encrypted networks.
    ip "$family" route flush type blackhole metric 5300 2>/dev/null || true
  done
  command -v nft >/dev/null || return 0
  nft delete table ip skep 2>/dev/null || true
  nft delete table ip6 skep 2>/dev/null || true
  nft delete table ip skep_timeouts 2>/dev/null || true
  nft delete table ip6 skep_ports 2>/dev/null || true
  nft delete table inet skep_policy 2>/dev/null || true
  nft delete table bridge skep_policy 2>/dev/null || true
  # Remove the rules that admit container traffic in other firewalls' tables.
  nft -a list ruleset 2>/dev/null |
    awk '$1 == "table" { t = $2 " " $3 } $1 == "chain" { c = $2 } / jump skep-/ { print "delete rule " t " " c " handle " $NF }' |
    nft -f - 2>/dev/null || true
  nft list chains 2>/dev/null |
    awk '$1 == "table" { t = $2 " " $3 } $1 == "chain" && $2 ~ /^skep-/ { print "delete chain " t " " $2 }' |
    nft -f - 2>/dev/null || true
}

# Unmounts the volume sets below the volume root $1, and their members. The loop devices go with the last mount.
unmount_volume_sets() {
  [ -d "$1/.sets" ] || return 0
  for link in "$1"/.sets/*/directories/*; do
    [ "$(stat -Lc %d:%i "$link" 2>&1)" != "$(stat -c %d:%i "${link%/directories/*}/fs/live/${link##*/}" 2>&1)" ] ||
      umount --lazy "$(readlink "$link")" || true
  done
  findmnt --raw --noheadings --types btrfs --output TARGET | while read -r escaped; do
    mount=$(env printf '%b' "$escaped")
    case $mount in
      "$1"/*/_data | "$1"/.sets/*/fs) umount --lazy "$mount" || true ;;
    esac
  done
}

# Gives each data directory of the volume set $1 its files back.
export_data_directories() {
  for link in "$1"/directories/*; do
    [ -L "$link" ] || continue
    [ -d "$1/fs/snapshots" ] || mount -t btrfs -o loop "$1/image" "$1/fs" || return 1
    target=$(readlink "$link")
    chattr -f -i "$target" || true
    [ -z "$(ls -A "$target" 2>/dev/null)" ] || target=$(mktemp -d "$target.skep-XXXXXX") || return 1
    cp -aT --reflink=auto "$1/fs/live/${link##*/}" "$target" && sync -f "$target" || return 1
    echo "skep: copied a data directory from its volume set to $target" >&2
    rm "$link"
  done
}

# Makes the volume root $1 removable. Fails if that would delete the only copy of a data directory.
dissolve_volume_sets() {
  [ -d "$1/.sets" ] || return 0
  unmount_volume_sets "$1"
  result=0
  for set in "$1"/.sets/*; do
    export_data_directories "$set" || result=1
  done
  unmount_volume_sets "$1"
  [ "$result" = 0 ] || return 1
  chattr -f -i "$1"/*/_data || true
  # These exist only if the sets are on the host's own Btrfs.
  for subvolume in "$1"/.sets/*/fs/live "$1"/.sets/*/fs/aside-* "$1"/.sets/*/fs/snapshots/*/data; do
    [ ! -d "$subvolume" ] || btrfs subvolume delete "$subvolume" >/dev/null || true
  done
}

# Unmounts containers and volumes. A data disk that the administrator mounted stays mounted.
remove_mounts() {
  unmount_volume_sets /var/lib/skep/volumes
  awk '$2 ~ "^/run/skep/" || $2 ~ "^/var/lib/skep/volumes/.+/" ||
      ($2 ~ "^/var/lib/skep/" && $3 ~ "^(overlay|tmpfs|nsfs)$") { print $2 }' /proc/self/mounts |
    sort -r | while read -r mount; do
    umount --lazy "$(printf '%b' "$mount")" 2>/dev/null || true
  done
}

# Removes the cgroups of the containers and daemons, which must be empty. cgroup v1 has one hierarchy per controller.
remove_cgroups() {
  for group in /sys/fs/cgroup/skep /sys/fs/cgroup/*/skep /sys/fs/cgroup/skep-system /sys/fs/cgroup/*/skep-system; do
    [ ! -d "$group" ] || find "$group" -depth -type d -exec rmdir {} \; 2>/dev/null || true
  done
}

# Stops all of Skep's processes and removes its kernel state. Data on disk is preserved.
stop_everything() {
  stop_units
  # For daemons that run without systemd. Stop swarmd first, or it would restart the manager.
  end_recorded /run/skep/swarmd.pid
  end_recorded /run/skep/manager/manager.pid
  end_recorded /run/skep/floating-ip/keepalived.pid
  ip -4 address flush label '*:skep' 2>/dev/null || true
  end_recorded /run/skep/proxy/proxy.pid
  rm -rf /run/skep/floating-ip /run/skep/proxy
  end_containers
  remove_networks
  remove_mounts
  remove_cgroups
  if [ "$(readlink /var/run/docker.sock)" = /run/skep/docker.sock ]; then
    rm -f /var/run/docker.sock
  fi
}

# Deletes images, containers, volumes, the node's identity, a manager's cluster state, and Skep's users.
purge_data() {
  remove_mounts
  # crun creates this empty directory even when it only prints its version.
  rmdir /run/crun 2>/dev/null || true
  if dissolve_volume_sets /var/lib/skep/volumes; then
    rm -rf --one-file-system /run/skep /var/lib/skep || echo "skep: could not completely remove /var/lib/skep" >&2
  else
    echo "skep: kept /var/lib/skep, because a data directory could not be copied out of its volume set" >&2
  fi
  for user in skep skep-proxy; do
    if getent passwd "$user" >/dev/null; then
      userdel "$user" 2>/dev/null || true
    fi
  done
}
