import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { SwarmError, errorMessage } from '@skep/kernel';
import { benchOptions, figureTable, median, type BenchFigure } from '@skep/kernel/testing';

import { must, run } from '../lab/command.ts';
import type { Lab } from '../lab/lab.ts';
import { SAMPLE_IMAGE } from '../lab/paths.ts';
import { descendantsOf, waitUntil } from '../lab/processes.ts';
import { BenchCluster } from './bench-cluster.ts';
import { hostMemory, memoryOf } from './host-memory.ts';
import { installedPeers, startPeer, type Peer } from './ingress-peers.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/** Benchmarks the ingress proxy with many domains: throughput against other proxies, route changes, and memory. */
const flags = benchOptions() as {
  readonly json: boolean;
  readonly domains: number;
  readonly rounds: number;
  readonly seconds: number;
};

const HOSTS = ['h1', 'h2', 'h3'];
const DOMAIN = 'app.test';
const TASK_PORT = 8080;
const CONNECTIONS = 64;
const SKEP = { name: 'Skep', ports: { http: 80, https: 443 } };
const GOALS: Readonly<Record<string, string>> = { haproxy: '0.9x', traefik: '1.5x' };
const WAIT = { timeoutMs: 600_000, everyMs: 5 };
const LABELS = {
  'skep.domain': DOMAIN,
  'skep.domain.port': String(TASK_PORT),
  'skep.domain.allow-http': 'true',
};

const log = (line: string): void => {
  process.stderr.write(`${line}\n`);
};

/** The task is the host's HAProxy with a fixed response, so that it takes little of the CPU from the proxy. */
async function createApp(cluster: BenchCluster): Promise<string> {
  const config = `global\n nbthread 1\n maxconn 2000\nfrontend app\n mode http\n timeout client 1m\n bind :${String(TASK_PORT)}\n http-request return status 200 content-type text/plain string ok\n`;
  const program = (await must(['sh', '-c', 'command -v haproxy'])).trim();
  const paths = [program, '/lib', '/lib64', '/usr/lib'].filter((path) => existsSync(path));
  const ContainerSpec = {
    Image: SAMPLE_IMAGE,
    Command: ['sh', '-c', `printf %s "$0" >/app.cfg && exec ${program} -f /app.cfg`, config],
    Mounts: paths.map((path) => ({ Type: 'bind', Source: path, Target: path, ReadOnly: true })),
  };
  const TaskTemplate = { ContainerSpec, Placement: { Constraints: ['node.hostname==h1'] } };
  await cluster.call('POST', '/services/create', { Name: 'app', Labels: LABELS, TaskTemplate });
  await cluster.waitRunning('app', 1);
  const [task] = await cluster.running('app');
  const { NetworksAttachments } = task as unknown as { NetworksAttachments: { Addresses: string[] }[] };
  return `${NetworksAttachments[0]?.Addresses[0]?.split('/')[0] ?? ''}:${String(TASK_PORT)}`;
}

/** Each domain has its own service, route and certificate, which is the most expensive arrangement. */
async function createDomains(cluster: BenchCluster): Promise<void> {
  for (let index = 1; index < flags.domains; index += 1) {
    await cluster.call('POST', '/services/create', {
      Name: `site${String(index)}`,
      Labels: { 'skep.domain': `site${String(index)}.test` },
      TaskTemplate: { ContainerSpec: { Image: SAMPLE_IMAGE } },
      Mode: { Replicated: { Replicas: 0 } },
    });
  }
  const countOn = (name: string): number =>
    readFileSync(join(cluster.lab.host(name).paths.runRoot, 'proxy', 'certificates.list'), 'utf8')
      .trim()
      .split('\n').length;
  await waitUntil(
    'all certificates',
    () => Promise.resolve(HOSTS.every((name) => countOn(name) >= flags.domains)),
    { ...WAIT, everyMs: 500 },
  );
}

async function waitServed(
  lab: Lab,
  name: string,
  { host, port }: { readonly host: string; readonly port: number },
): Promise<void> {
  const resolve = `${host}:${String(port)}:${lab.host(name).paths.address}`;
  const request = lab.client([
    'curl',
    '-sfk',
    '--noproxy',
    '*',
    '--resolve',
    resolve,
    `https://${host}:${String(port)}/`,
  ]);
  await waitUntil(`${name} serves ${host}`, async () => (await run(request)).exitCode === 0, WAIT);
}

/** Returns the time from the request to change the labels until every host serves `host` by HTTPS. */
async function timeChange(
  cluster: BenchCluster,
  host: string,
  labels: Readonly<Record<string, string>>,
): Promise<number> {
  const { Version, Spec } = await cluster.call<{ Version: { Index: number }; Spec: object }>(
    'GET',
    '/services/app',
  );
  const startMs = performance.now();
  const Labels = { ...LABELS, 'skep.domain': `${DOMAIN},${host}`, ...labels };
  await cluster.call('POST', `/services/app/update?version=${String(Version.Index)}`, { ...Spec, Labels });
  await Promise.all(HOSTS.map((name) => waitServed(cluster.lab, name, { host, port: 443 })));
  return performance.now() - startMs;
}

/** wrk sends the host of its URL as the server name, and can only find its address in /etc/hosts. */
async function requestsPerSecond(lab: Lab, scheme: 'http' | 'https', port: number): Promise<number> {
  const hosts = join(lab.paths.root, 'hosts');
  const script = `echo "${lab.host('h1').paths.address} ${DOMAIN}" >${hosts} && mount --bind ${hosts} /etc/hosts && exec "$@"`;
  const wrk = [
    'wrk',
    '-t1',
    `-c${String(CONNECTIONS)}`,
    `-d${String(flags.seconds)}s`,
    '--timeout',
    '10s',
    `${scheme}://${DOMAIN}:${String(port)}/`,
  ];
  const output = await must(
    lab.client(['unshare', '--mount', '--propagation', 'private', 'sh', '-c', script, 'sh', ...wrk]),
  );
  if (/Non-2xx|Socket errors/.test(output)) {
    throw new SwarmError('internal', `requests to port ${String(port)} failed:\n${output}`);
  }
  return Number(/^Requests\/sec:\s*([\d.]+)/m.exec(output)?.[1]);
}

/** The proxies take turns, so that a slow period of the machine affects all of them. */
async function throughputFigures(lab: Lab, peers: readonly Peer[]): Promise<BenchFigure[]> {
  const figures: BenchFigure[] = [];
  for (const scheme of ['http', 'https'] as const) {
    log(`${scheme} throughput`);
    const results = [SKEP, ...peers].map(({ ports }) => ({ port: ports[scheme], rates: [] as number[] }));
    for (let round = 0; round < flags.rounds; round += 1) {
      for (const { port, rates } of results) {
        rates.push(await requestsPerSecond(lab, scheme, port));
      }
    }
    const [value = 0, ...others] = results.map(({ rates }) => median(rates));
    peers.forEach(({ name, program }, index) => {
      const goal = GOALS[program];
      const peer = { name, value: others[index] ?? 0 };
      figures.push({
        work: `${scheme.toUpperCase()} requests`,
        unit: '/s',
        value,
        peer,
        ...(goal === undefined ? {} : { goal }),
      });
    });
  }
  return figures;
}

function memoryFigures(lab: Lab, pids: ReadonlyMap<Peer, number>): BenchFigure[] {
  const value = hostMemory(lab.host('h1')).find(({ program }) => program === 'proxy')?.pssMb ?? Number.NaN;
  return [...pids].map(([{ name }, pid]) => ({
    work: 'memory of the proxy, after the load',
    unit: 'MB',
    value,
    peer: { name, value: memoryOf(descendantsOf(pid))[0]?.pssMb ?? Number.NaN },
    goal: '60 MB',
  }));
}

async function changeFigures(cluster: BenchCluster): Promise<BenchFigure[]> {
  const [added, reloaded]: [number[], number[]] = [[], []];
  for (let round = 0; round < flags.rounds; round += 1) {
    added.push(await timeChange(cluster, `new${String(round)}.test`, {}));
  }
  for (let round = 0; round < flags.rounds; round += 1) {
    // The first and the last route with an access log change the static configuration.
    reloaded.push(
      await timeChange(cluster, `logged${String(round)}.test`, {
        'skep.domain.access-log': String(round % 2 === 0),
      }),
    );
  }
  return [
    {
      work: 'a new domain with its certificate is live on 3 hosts',
      unit: 'ms',
      value: median(added),
      goal: '1000 ms',
    },
    { work: 'the same, with a change that needs a reload', unit: 'ms', value: median(reloaded) },
  ];
}

async function measure(lab: Lab): Promise<BenchFigure[]> {
  const cluster = new BenchCluster(lab, SAMPLE_IMAGE);
  const target = await createApp(cluster);
  log(`creating ${String(flags.domains)} domains`);
  await createDomains(cluster);
  const peers = await installedPeers();
  const pids = new Map<Peer, number>();
  for (const peer of peers) {
    pids.set(peer, startPeer(peer, lab.host('h1'), { target, first: DOMAIN }));
    await waitServed(lab, 'h1', { host: DOMAIN, port: peer.ports.https });
  }
  const figures = [...(await throughputFigures(lab, peers)), ...memoryFigures(lab, pids)];
  log('route changes');
  return [...figures, ...(await changeFigures(cluster))];
}

try {
  if ((await run(['sh', '-c', 'command -v wrk'])).exitCode !== 0) {
    throw new SwarmError('failed_precondition', 'wrk is not installed; run "apt-get install wrk"');
  }
  const table = await withTemporaryLab(
    { hosts: HOSTS.length, managers: 1, isBare: false, hasDatabase: false },
    'ingress',
    measure,
  );
  console.log(flags.json ? JSON.stringify({ domains: flags.domains, table }) : figureTable(table));
} catch (error) {
  console.error(`ingress: ${errorMessage(error)}`);
  process.exitCode = 1;
}
