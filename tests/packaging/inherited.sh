# Lists what a new host has inherited from the machine, apart from its own folder $1.
find /tmp /var/tmp /var/lib/apt/lists -mindepth 1 -path "$1" -prune -o ! -type d -print
for file in /var/lib/man-db/auto-update /root/.bashrc; do
  [ ! -e $file ] || echo $file
done
