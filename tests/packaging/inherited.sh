# Lists what a new host has inherited from the machine, apart from its own folder $1.
find /tmp /var/tmp /var/lib/apt/lists -mindepth 1 -path "$1" -prune -o ! -type d -print
[ ! -e /var/lib/man-db/auto-update ] || echo /var/lib/man-db/auto-update
