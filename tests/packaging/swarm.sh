set -e

# Waits until a command succeeds. Fails after at least two minutes.
wait_for() {
  tries=600
  until "$@" >/dev/null 2>&1; do
    tries=$((tries - 1))
    if [ "$tries" = 0 ]; then
      echo "timed out waiting for: $*" >&2
      cat /run/log >&2
      return 1
    fi
    sleep 0.2
  done
}

health() {
  curl --silent --unix-socket /run/skep/skep.sock http://localhost/api/v1/health
}

has_database() {
  health | grep -q '"db":"ok"'
}

# Runs a new user's first steps and prints their results. The arguments are flags for swarmd.
run_swarm() {
  echo "swarm: $(swarm --version)"
  echo "swarmd: $(swarmd --version)"
  swarmd "$@" >/run/log 2>&1 &
  wait_for test -S /run/skep/skep.sock
  swarm init --advertise-addr 10.9.9.1 >/run/init || {
    cat /run/log
    return 1
  }
  mkdir -p /run/image/bin
  cp "$(readlink -f /bin/busybox)" /run/image/bin/sleep
  tar -C /run/image -c . |
    curl --silent --show-error --unix-socket /run/skep/docker.sock --request POST \
      --header 'content-type: application/x-tar' --data-binary @- \
      'http://localhost/images/create?fromSrc=-&repo=sample' >/run/import
  timeout 120 swarm service create --name web --replicas 2 --init sample:latest /bin/sleep 1000 >/run/create 2>&1 ||
    cat /run/import /run/create
  echo "service: $(swarm service ls | grep web)"
  echo "init: $(grep -o '[^ ]* /sbin/docker-init' "/proc/$(pgrep -x docker-init | head -1)/mountinfo")"
  wait_for has_database
  echo "health: $(health)"
  echo "database: $(for pid in $(pgrep -x postgres); do readlink "/proc/$pid/exe"; done | grep /skep/ | sort -u)"
  echo "port5432: $(ss -Hltn 'sport = 5432' | awk '{ print $4 }' | xargs)"
  echo "console: $(curl --silent --insecure https://10.9.9.1:8377/ | grep -o '<title>[^<]*' | head -1)"
}
