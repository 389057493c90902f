# Lists what a new host has inherited from the machine, apart from its own folder $1.
find /tmp /var/tmp /var/lib/apt/lists -mindepth 1 -path "$1" -prune -o ! -type d -print
for file in /var/lib/man-db/auto-update /root/.bashrc /root/.ssh /root/.docker /root/.config/skep /etc/skep; do
  [ ! -e $file ] || echo $file
done
env | grep -E '^(SKEP_(HOST|CONTEXT|TOKEN)|DOCKER_|COMPOSE_)' || true
