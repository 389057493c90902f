import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { SwarmError, errorMessage } from '@skep/kernel';
import { benchOptions, figureTable, median, type BenchFigure } from '@skep/kernel/testing';

import { must, run } from '../lab/command.ts';
import type { Lab } from '../lab/lab.ts';
import { inNamespace } from '../lab/link.ts';
import { SAMPLE_IMAGE, namespaceName } from '../lab/paths.ts';
import { descendantsOf, waitUntil } from '../lab/processes.ts';
import { BenchCluster } from './bench-cluster.ts';
import { hostMemory, memoryOf } from './host-memory.ts';
import { DOMAIN, HOSTS, createApp, createService, waitServed } from './ingress-app.ts';
import { changeFigures } from './ingress-changes.ts';
import { PEERS, startPeer, type Peer } from './ingress-peers.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/** Benchmarks the ingress proxy with many domains: throughput against other proxies, route changes, and memory. */
const flags = benchOptions() as {
  readonly json: boolean;
  readonly domains: number;
  readonly rounds: number;
  readonly seconds: number;
};

const CONNECTIONS = 64;
const SKEP = { name: 'Skep', ports: { http: 80, https: 443 } };
const DISTANT = { name: 'far', address: '10.88.0.201', roundTripMs: 50 };
/** A proxy that has few spare backends reloads after a pause of 10 s. */
const SETTLE_MS = 16_000;

/** Each domain has its own service, route and certificate, which is the most expensive arrangement. */
async function createDomains(cluster: BenchCluster): Promise<void> {
  for (let index = 1; index < flags.domains; index += 1) {
    await createService(cluster, `site${String(index)}`);
  }
  // The list also has the default certificate.
  const countOn = (name: string): number =>
    readFileSync(join(cluster.lab.host(name).paths.runRoot, 'proxy', 'certificates.list'), 'utf8')
      .trim()
      .split('\n').length;
  await waitUntil(
    'all certificates',
    () => Promise.resolve(HOSTS.every((name) => countOn(name) > flags.domains)),
    { timeoutMs: 600_000, everyMs: 500 },
  );
  await sleep(SETTLE_MS);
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

/** Measures Skep, then each peer. The proxies take turns, so that a slow period of the machine affects all of them. */
async function medians(
  peers: readonly Peer[],
  rateOf: (ports: Peer['ports']) => Promise<number>,
): Promise<number[]> {
  const results = [SKEP, ...peers].map(({ ports }) => ({ ports, rates: [] as number[] }));
  for (let round = 0; round < flags.rounds; round += 1) {
    for (const { ports, rates } of results) {
      rates.push(await rateOf(ports));
    }
  }
  return results.map(({ rates }) => median(rates));
}

async function throughputFigures(lab: Lab, peers: readonly Peer[]): Promise<BenchFigure[]> {
  const figures: BenchFigure[] = [];
  for (const scheme of ['http', 'https'] as const) {
    console.error(`${scheme} throughput`);
    const [value = 0, ...others] = await medians(peers, (ports) =>
      requestsPerSecond(lab, scheme, ports[scheme]),
    );
    peers.forEach(({ name }, index) => {
      const peer = { name, value: others[index] ?? 0 };
      figures.push({
        work: `${scheme.toUpperCase()} requests`,
        unit: '/s',
        value,
        peer,
        goal: '0.9x',
      });
    });
  }
  return figures;
}

async function uploadFigures(lab: Lab, peers: readonly Peer[]): Promise<BenchFigure[]> {
  await lab.switch.connect(DISTANT.name, DISTANT.address, DISTANT);
  const probe = [
    ...inNamespace(namespaceName(lab.paths.name, DISTANT.name)),
    process.execPath,
    fileURLToPath(new URL('upload-probe.ts', import.meta.url)),
  ];
  const [value = 0, ...others] = await medians(peers, async ({ https }) =>
    Number(
      await must([
        ...probe,
        `${lab.host('h1').paths.address}:${String(https)}`,
        DOMAIN,
        String(flags.seconds),
      ]),
    ),
  );
  return peers.map(({ name }, index) => ({
    work: `HTTP/2 upload, ${String(DISTANT.roundTripMs)} ms round trip`,
    unit: 'MB/s',
    value,
    peer: { name, value: others[index] ?? 0 },
    goal: '10 MB/s',
  }));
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

async function measure(lab: Lab): Promise<BenchFigure[]> {
  const cluster = new BenchCluster(lab, SAMPLE_IMAGE);
  const target = await createApp(cluster);
  console.error(`creating ${String(flags.domains)} domains`);
  await createDomains(cluster);
  const pids = new Map<Peer, number>();
  for (const peer of PEERS) {
    pids.set(peer, startPeer(peer, lab.host('h1'), target));
    await waitServed(lab, 'h1', `${DOMAIN}:${String(peer.ports.https)}`);
  }
  const figures = [...(await throughputFigures(lab, PEERS)), ...memoryFigures(lab, pids)];
  console.error('uploads');
  figures.push(...(await uploadFigures(lab, PEERS)));
  console.error('route changes');
  return [...figures, ...(await changeFigures(cluster, flags.rounds))];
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
