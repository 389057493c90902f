# Starts a throwaway host with its own processes and network. Its root is an in-memory overlay of this machine's root.
# It hides the repository $1, shares the directory $2, and runs the script $3 with that directory as its argument.
set -e
hidden=$1
place=$2
script=$(cat "$(dirname "$0")/swarm.sh" "$3")

mount --make-rprivate /
mount -t tmpfs tmpfs /mnt
mkdir /mnt/root /mnt/upper /mnt/work
mount -t overlay overlay -o lowerdir=/,upperdir=/mnt/upper,workdir=/mnt/work /mnt/root
for folder in dev sys; do
  mount --rbind "/$folder" "/mnt/root/$folder"
done
mount -t proc proc /mnt/root/proc
# Hide this machine's temporary files.
mount -t tmpfs -o mode=1777 tmpfs /mnt/root/tmp
mount -t tmpfs -o mode=1777 tmpfs /mnt/root/var/tmp
mkdir -p "/mnt/root$hidden" "/mnt/root$place" /mnt/root/var/lib/skep
mount -t tmpfs tmpfs "/mnt/root$hidden"
mount --bind "$place" "/mnt/root$place"
mount -t tmpfs tmpfs /mnt/root/run
# Container layers cannot be stored on overlayfs.
mount -t tmpfs tmpfs /mnt/root/var/lib/skep
cd /mnt/root
pivot_root . mnt
cd /
umount --lazy /mnt

# Each run of apt or dpkg would index the machine's package lists and manual pages, which costs more than the test itself.
mount -t tmpfs tmpfs /var/lib/apt/lists
rm -f /var/lib/man-db/auto-update
# Hide the shell setup, contexts and credentials of the machine's owner, and the settings of an installed Skep.
rm -rf /root/.bashrc /root/.ssh /root/.docker /root/.dockercfg /root/.config/skep /etc/skep
export HOME=/root
unset TMPDIR

ip link set lo up
ip link add eth0 type veth peer name eth1
ip address add 10.9.9.1/24 dev eth0
ip link set eth0 up
ip link set eth1 up
exec sh -c "$script" sh "$place"
