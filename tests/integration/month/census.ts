import { globSync, readFileSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import {
  descendantsOf,
  must,
  mustCall,
  postgresBinaries,
  remainingCgroups,
  run,
  type Host,
  type Lab,
} from '@skep/lab';

/** Figures by name. Tasks move between hosts, so all but those of a process are sums over the lab. */
export type Census = ReadonlyMap<string, number>;

type Figure = readonly [name: string, value: number];

const HEAP_PROBE = fileURLToPath(new URL('heap-probe.ts', import.meta.url));
const MB = 1e6;

/** Entries that the kernel learns expire automatically, so only those that Skep has added count. */
const NETWORK_COUNTS = {
  links: 'ip -o link',
  addresses: 'ip -o address',
  routes: 'ip -o route show table all',
  'routing rules': 'ip -o rule',
  neighbours: 'ip -o neighbour show nud permanent',
  'FDB entries': "bridge fdb | grep -E 'permanent|static'",
};

/** Counts what the lab holds now, except for memory. */
export async function takeCensus(lab: Lab): Promise<Census> {
  const figures: Figure[] = [['cgroups', cgroupCount(lab)]];
  for (const host of lab.hosts) {
    figures.push(...processFigures(host), ...(await networkFigures(host)), ...(await fileFigures(host)));
    figures.push(...(await engineFigures(host)));
    if (host.manager !== undefined) {
      figures.push(...(await databaseFigures(host)));
    }
  }
  figures.push(...(await metricFigures(lab.host('h1'))));
  const census = new Map<string, number>();
  figures.forEach(([name, value]) => census.set(name, (census.get(name) ?? 0) + value));
  return census;
}

/**
 * Measures the memory of each daemon after a full garbage collection.
 * @param snapshotPrefix the start of the path of each heap snapshot. Without it, none is written.
 */
export async function measureMemory(lab: Lab, snapshotPrefix?: string): Promise<Census> {
  const figures = lab.hosts.map(async (host) => {
    const ofHost: Figure[] = [];
    for (const [name, pid] of daemonsOf(host)) {
      const file =
        snapshotPrefix === undefined ? [] : [`${snapshotPrefix}-${name.replace(' ', '-')}.heapsnapshot`];
      const probe = ['nsenter', `--net=/proc/${pid}/ns/net`, process.execPath, HEAP_PROBE, pid, ...file];
      const heapBytes = Number(await must(probe, { timeoutMs: 120_000 }));
      ofHost.push([`${name} heap, MB`, heapBytes / MB]);
      ofHost.push([`${name} resident, MB`, (statusField(pid, 'RssAnon') * 1024) / MB]);
    }
    return ofHost;
  });
  return new Map((await Promise.all(figures)).flat());
}

function daemonsOf({ agent, manager, paths }: Host): (readonly [name: string, pid: string])[] {
  return Object.entries({ swarmd: agent, manager }).flatMap(([name, record]) =>
    record === undefined ? [] : [[`${paths.name} ${name}`, String(record.pid)] as const],
  );
}

function statusField(pid: string, field: string): number {
  return Number(
    new RegExp(String.raw`^${field}:\s+(\d+)`, 'm').exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1],
  );
}

/** Returns undefined if the process or descriptor has gone since it was listed. */
function ifPresent<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

const linesOf = (text: string): string[] => text.split('\n').filter((line) => line !== '');
const pidsOf = ({ init }: Host): number[] => (init === undefined ? [] : descendantsOf(init.pid));

function cgroupCount(lab: Lab): number {
  return remainingCgroups(lab.paths.cgroup).flatMap((root) => globSync(`${root}/**/cgroup.procs`)).length;
}

function processFigures(host: Host): Figure[] {
  const programs = pidsOf(host).flatMap(
    (pid) => ifPresent(() => readFileSync(`/proc/${String(pid)}/comm`, 'utf8')) ?? [],
  );
  return [
    ...programs.map((program): Figure => [`processes: ${program.trim()}`, 1]),
    ...daemonsOf(host).flatMap(([name, pid]): Figure[] => {
      const daemon = name.split(' ')[1] ?? '';
      return [
        [`${daemon} descriptors`, readdirSync(`/proc/${pid}/fd`).length],
        [`${daemon} threads`, statusField(pid, 'Threads')],
        [`${daemon} mounts`, linesOf(readFileSync(`/proc/${pid}/mountinfo`, 'utf8')).length],
        // A restart would hide a leak.
        [`${name} PID`, Number(pid)],
      ];
    }),
  ];
}

/** Returns a path to each network namespace that a process is in, or that swarmd holds by a descriptor or a mount. */
function namespacesOf(host: Host): string[] {
  const swarmd = `/proc/${String(host.agent?.pid)}`;
  const paths = [
    ...pidsOf(host).map((pid) => `/proc/${String(pid)}/ns/net`),
    ...globSync(`${swarmd}/fd/*`).filter((path) => ifPresent(() => readlinkSync(path))?.startsWith('net:')),
    ...linesOf(readFileSync(`${swarmd}/mountinfo`, 'utf8'))
      .map((line) => line.split(' '))
      .filter(([, , , root]) => root?.startsWith('net:'))
      .map(([, , , , target = '']) => `${swarmd}/root${target}`),
  ];
  const byInode = new Map(paths.map((path) => [ifPresent(() => statSync(path).ino), path]));
  byInode.delete(undefined);
  return [...byInode.values()];
}

async function networkFigures(host: Host): Promise<Figure[]> {
  const counts = Object.values(NETWORK_COUNTS).map((command) => `${command} | wc -l`);
  const script = [
    ...counts,
    'cat /proc/sys/net/netfilter/nf_conntrack_count',
    'nft --json list ruleset',
  ].join('; ');
  const figures: Figure[] = [];
  for (const path of namespacesOf(host)) {
    const lines = linesOf((await run(['nsenter', `--net=${path}`, 'sh', '-c', script])).stdout);
    const { nftables = [] } = JSON.parse(lines.at(-1) ?? '{}') as {
      nftables?: Record<string, { elem?: unknown[] }>[];
    };
    figures.push(
      ['network namespaces', 1],
      ...[...Object.keys(NETWORK_COUNTS), 'conntrack entries'].map((name, at): Figure => [
        name,
        Number(lines[at] ?? 0),
      ]),
      ...nftables.flatMap(Object.entries<{ elem?: unknown[] }>).flatMap(([kind, { elem = [] }]): Figure[] =>
        kind === 'metainfo'
          ? []
          : [
              [`nftables ${kind}s`, 1],
              ['nftables elements', elem.length],
            ],
      ),
    );
  }
  return figures;
}

/** Groups the entries by their directory, one or two levels below each root. The root file systems of containers are left out. */
async function fileFigures(host: Host): Promise<Figure[]> {
  const { dataRoot, runRoot } = host.paths;
  const root = dirname(dataRoot);
  const prune = ['-path', '*/containers/*/merged', '-prune', '-o'];
  const { stdout } = await run(
    host.enter(['find', dataRoot, runRoot, '-mindepth', '2', ...prune, '-printf', '%y %s %p\n']),
  );
  return linesOf(stdout).flatMap((line): Figure[] => {
    const [type, size, path = ''] = line.split(' ');
    const parts = path.slice(root.length + 1).split('/');
    const depth =
      ['engine', 'raft', 'volumes'].includes(parts[1] ?? '') && (parts.length > 3 || type === 'd') ? 3 : 2;
    const group = parts.slice(0, depth).join('/');
    return [
      [`${group}, files`, 1],
      [`${group}, MB`, type === 'f' ? Number(size) / MB : 0],
    ];
  });
}

async function engineFigures({ paths }: Host): Promise<Figure[]> {
  const get = (path: string): Promise<unknown> => mustCall(paths.dockerSocket, { method: 'GET', path });
  const usage = (await get('/system/df')) as Record<string, unknown[] | null>;
  return [
    ...['Containers', 'Images', 'Volumes', 'BuildCache'].map((kind): Figure => [
      `engine: ${kind}`,
      usage[kind]?.length ?? 0,
    ]),
    ['engine: Networks', ((await get('/networks')) as unknown[]).length],
  ];
}

async function databaseFigures(host: Host): Promise<Figure[]> {
  const [socket = ''] = globSync(join(host.paths.runRoot, '**', '.s.PGSQL.5432'));
  const psql = [
    join(postgresBinaries(), 'psql'),
    '-h',
    dirname(socket),
    '-U',
    'skep',
    '-d',
    'postgres',
    '-At',
    '-c',
  ];
  const tables = linesOf(
    await must([...psql, "SELECT tablename FROM pg_tables WHERE schemaname = 'public'"]),
  );
  const counts = tables.map((table) => `SELECT 'history: ${table}, rows', count(*) FROM ${table}`);
  const size = `SELECT 'history: size, MB', pg_database_size('postgres') / ${String(MB)}.0`;
  return linesOf(await must([...psql, [...counts, size].join(' UNION ALL ')])).map((line) => {
    const [name = '', value] = line.split('|');
    return [name, Number(value)];
  });
}

function seriesGroupOf(line: string): string {
  if (/[="]fresh\d/.test(line)) {
    return 'metric series of removed stacks';
  }
  if (line.startsWith('skep_http_')) {
    return 'metric series of the API';
  }
  return /^skep_(task|route|node)_/.test(line)
    ? 'metric series of usage'
    : `metric series: ${line.replace(/[{ ].*/, '')}`;
}

async function metricFigures({ paths }: Host): Promise<Figure[]> {
  const text = (await mustCall(paths.apiSocket, { method: 'GET', path: '/metrics' })) as string;
  return linesOf(text)
    .filter((line) => line.startsWith('skep_'))
    .flatMap((line): Figure[] => {
      const value = Number(line.split(' ').at(-1));
      const kind = /^skep_store_objects\{.*kind="(\w+)"/.exec(line)?.[1];
      return [
        [seriesGroupOf(line), 1],
        ...(kind === undefined ? [] : [[`store: ${kind}`, value] as const]),
        ...(line.startsWith('skep_raft_log_entries') ? [['Raft log entries', value] as const] : []),
        ...(line.startsWith('skep_ws_clients') ? [['WebSocket clients', value] as const] : []),
      ];
    });
}
