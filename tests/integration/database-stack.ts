import { HOST_PROGRAM_PATHS, asPostgres, postgresBinaries } from '@skep/lab';

export const HOST_MOUNTS = HOST_PROGRAM_PATHS.map((path) => `${path}:${path}:ro`);

const SERVER = asPostgres(`
[ -f /data/PG_VERSION ] || initdb --no-sync --wal-segsize=1 -A trust -D /data
echo host all all all trust >/data/pg_hba.conf
exec postgres -D /data -k "" -c listen_addresses=0.0.0.0 -c shared_buffers=1MB -c jit=off`);

/** Inserts numbered rows and logs each one that the server has acknowledged, while pgbench and checkpoints run. */
const client = (transactionsPerSecond: number): string => `
export PATH=$PATH:${postgresBinaries()} PGHOST=db PGUSER=postgres PGCONNECT_TIMEOUT=2
until [ -f /log/ready ]; do
  pgbench -i -q && psql -qc "create table orders (id int primary key)" && touch /log/ready || sleep 0.2
done
while :; do timeout 20 pgbench -n -c 2 -T 10 -R ${String(transactionsPerSecond)} >/dev/null 2>&1 || sleep 0.5; done &
n=$(($(tail -1 /log/acknowledged 2>/dev/null || echo 0) + 1000))
while :; do
  n=$((n + 1))
  timeout 5 psql -qc "insert into orders values ($n)" 2>/dev/null && echo $n >>/log/acknowledged
  [ $((n % 8)) = 0 ] && timeout 5 psql -qc checkpoint 2>/dev/null
  sleep 0.25
done`;

export const shell = (script: string): string[] => ['/bin/sh', '-c', script.replaceAll('$', '$$$$')];

/** Returns the Compose service of a server that uses the volume `data`. */
export function databaseService(image: string): object {
  return { image, command: shell(SERVER), stop_signal: 'SIGINT', volumes: [...HOST_MOUNTS, 'data:/data'] };
}

/** Returns a value for `skep.backup.check` that starts the server and then runs `script`. */
export function databaseCheck(script: string): string {
  const start =
    'echo local all all trust >/data/pg_hba.conf; rm -f /data/postmaster.pid; pg_ctl start -s -w -l /data/log -D /data -o "-k /data -c shared_buffers=1MB -c fsync=off"';
  return asPostgres(`${start}; ${script}`).replaceAll('$', '$$$$');
}

export interface DatabaseStack {
  readonly image: string;
  /** Host directory for the file `acknowledged`. */
  readonly logDirectory: string;
  readonly version: number;
  readonly transactionsPerSecond: number;
}

/** Returns a Compose file with no placement constraint on the database and the unsafe update order start-first. */
export function databaseStack({
  image,
  logDirectory,
  version,
  transactionsPerSecond,
}: DatabaseStack): string {
  return JSON.stringify({
    services: {
      db: {
        ...databaseService(image),
        environment: { VERSION: String(version) },
        deploy: {
          update_config: { order: 'start-first', monitor: '1s' },
          restart_policy: { delay: '500ms' },
        },
      },
      client: {
        image,
        command: shell(client(transactionsPerSecond)),
        stop_signal: 'SIGKILL',
        volumes: [...HOST_MOUNTS, `${logDirectory}:/log`],
        deploy: {
          labels: { 'skep.disposable': 'true' },
          placement: { constraints: ['node.hostname == h1'] },
        },
      },
    },
    volumes: { data: {} },
  });
}

/** Each pgbench transaction adds one amount to all four, so a consistent database has one distinct sum. */
export const DISTINCT_SUMS = `select count(distinct coalesce(total, 0)) as sums from (${[
  'select sum(abalance) as total from pgbench_accounts',
  'select sum(bbalance) from pgbench_branches',
  'select sum(tbalance) from pgbench_tellers',
  'select sum(delta) from pgbench_history',
].join(' union all ')}) as totals`;

/** Returns the command that prints the result of a query inside the client's container. */
export const psql = (query: string): string[] => [
  `${postgresBinaries()}/psql`,
  '-h',
  'db',
  '-U',
  'postgres',
  '-Atc',
  query,
];

/** Arguments of `docker run` that recover the database in a volume and print the result of a query. */
export function queryVolume(image: string, volume: string, query: string): string[] {
  const script = `rm -f /data/postmaster.pid; echo "${query}" | postgres --single -F -D /data postgres`;
  const mounts = [...HOST_MOUNTS, `${volume}:/data`].flatMap((mount) => ['--volume', mount]);
  return ['run', '--rm', '--network', 'none', ...mounts, image, '/bin/sh', '-c', asPostgres(script)];
}
