import { postgresBinaries } from '@skep/lab';

import { HOST_MOUNTS, databaseService, shell } from '../database-stack.ts';

/** Appends a row's number and the time to a log, after the database has acknowledged the row. */
const acknowledge = (log: string): string => `echo $n $(/usr/bin/date +%s%3N) >>/log/${log}`;

const POSTGRES_CLIENT = `
export PATH=$PATH:${postgresBinaries()} PGHOST=db PGUSER=postgres PGCONNECT_TIMEOUT=2
until pgbench -i -q && psql -qc "create table orders (id int primary key)"; do sleep 0.2; done
while :; do timeout 8 pgbench -n -c 2 -T 5 -R 100 >/dev/null 2>&1 || sleep 0.5; done &
while :; do
  n=$((n + 1))
  timeout 2 psql -qc "insert into orders values ($n)" 2>/dev/null && ${acknowledge('postgres')}
  sleep 0.2
done`;

/**
 * Writes each number to SQLite and then to a second volume. A state of both at one instant therefore has the last row,
 * or the one before it, in the file. The task logs every start on a state that is not intact.
 */
const SQLITE_WRITER = `
sql() { /usr/bin/sqlite3 /lite/db "$1"; }
sql "pragma journal_mode=wal; create table if not exists orders (id integer primary key, filler blob)"
[ "$(sql "pragma integrity_check")" = ok ] || echo corrupt >>/log/faults
last=$(cat /counter/last 2>/dev/null || echo 0)
ahead=$(sql "select count(*) from orders where id > $last")
[ $ahead -le 1 ] && [ $last = 0 -o "$(sql "select count(*) from orders where id = $last")" = 1 ] || echo torn >>/log/faults
n=$(/usr/bin/date +%s000)
while :; do
  sql "insert into orders values ($n, randomblob(4000))" && echo $n >/counter/new && mv /counter/new /counter/last && ${acknowledge('sqlite')}
  n=$((n + 1))
  sleep 0.1
done`;

/** PostgreSQL and SQLite share the volume `counter`, so they fail over together. Their client stays on h1. */
export function replicatedStack(image: string, logDirectory: string, settings: object): string {
  const deploy = {
    placement: { constraints: ['node.hostname != h1'] },
    update_config: { monitor: '1s' },
    restart_policy: { delay: '500ms' },
  };
  const logged = [...HOST_MOUNTS, 'log:/log'];
  // All hosts of the lab see this directory, so it must not bind a task.
  const log = {
    driver_opts: { type: 'none', o: 'bind', device: logDirectory },
    labels: { 'skep.disposable': 'true' },
  };
  return JSON.stringify({
    services: {
      db: {
        ...databaseService(image),
        volumes: [...HOST_MOUNTS, 'data:/data', 'counter:/counter:ro'],
        deploy,
        'x-skep': settings,
      },
      lite: {
        image,
        command: shell(SQLITE_WRITER),
        stop_signal: 'SIGKILL',
        volumes: [...logged, 'lite:/lite', 'counter:/counter'],
        deploy,
        'x-skep': settings,
      },
      client: {
        image,
        command: shell(POSTGRES_CLIENT),
        stop_signal: 'SIGKILL',
        volumes: logged,
        deploy: { placement: { constraints: ['node.hostname == h1'] } },
      },
    },
    volumes: { data: {}, lite: {}, counter: {}, log },
  });
}
