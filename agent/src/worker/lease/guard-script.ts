/**
 * The program of a guard process. Its arguments are the directory of a lease and the cgroup of a container.
 *
 * After its start it uses only shell builtins, so it works on a host that cannot fork or read its disk. A deadline that
 * cannot be read has passed. It reads the clock at least twice a second, because a timeout does not count a suspend.
 */
export const GUARD_SCRIPT = String.raw`
lease=$1 cgroup=$2
trap '' HUP INT TERM PIPE
shopt -s globstar nullglob
echo -1000 > /proc/self/oom_score_adj
exec 3<> <(:) || exit 1

list_processes() {
  pids=()
  for file in "$cgroup"/**/cgroup.procs; do
    while read -r pid; do ((pid > 0)) && pids+=("$pid"); done < "$file"
  done
  ((${'$'}{#pids[@]} > 0))
}

list_processes || exit 1
echo armed
exec > /dev/null

while [[ -d $cgroup ]]; do
  deadline=0
  read -r deadline < "$lease/deadline"
  IFS='. ' read -r seconds hundredths _ < /proc/uptime || break
  left=$((deadline - seconds * 1000 - 10#$hundredths * 10))
  ((left > 0)) || break
  printf -v pause '0.%03d' $((left < 500 ? left : 500))
  read -r -t "$pause" -u 3
done

while list_processes; do
  echo > "$lease/killed"
  [[ -e $cgroup/cgroup.kill ]] && echo 1 > "$cgroup/cgroup.kill"
  kill -KILL "${'$'}{pids[@]}"
  # On cgroup v1, a frozen process dies only when it is thawed.
  for file in "$cgroup"/**/freezer.state; do echo THAWED > "$file"; done
  read -r -t 0.05 -u 3
done
`;
