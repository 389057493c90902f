import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

import { errorMessage } from '@skep/kernel';
import { benchOptions, median, type BenchFigure } from '@skep/kernel/testing';

import type { Lab } from '../lab/lab.ts';
import { waitUntil } from '../lab/processes.ts';
import { BenchCluster } from './bench-cluster.ts';
import { createOverlayPath, traffic, withServer, type NetworkPath } from './network-paths.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/** Measures what 1,000 rules of network policies cost in throughput, and how soon the nodes enforce a change. */
const SINK_PORT = 7000;
const RULES_PER_SERVICE = 500;
const FIRST_PORT = 20_000;
/** Lets the update of the other service, and the work after it, end before the measurement. */
const SETTLE_MS = 300;

const flags = benchOptions() as { readonly json: boolean; readonly rounds: number; readonly seconds: number };

/** The client's rules for the outside, and the server's for its clients. Each host enforces one list. */
const POLICIES = [
  {
    host: 'h1',
    label: 'skep.network.allow-to',
    peer: (index: number) => `198.18.${String(index % 250)}.0/24`,
  },
  { host: 'h2', label: 'skep.network.allow-from', peer: () => 'on-h1' },
] as const;
type Policy = (typeof POLICIES)[number];

function rulesOf({ peer }: Policy, lastPort: number): string {
  const ports = [
    SINK_PORT,
    ...Array.from({ length: RULES_PER_SERVICE - 2 }, (_, index) => FIRST_PORT + index),
    lastPort,
  ];
  return ports.map((port, index) => `${peer(index)}:${String(port)}`).join(',');
}

async function setLabels(
  cluster: BenchCluster,
  { host }: Policy,
  labels: Record<string, string>,
): Promise<void> {
  const { ID, Version, Spec } = await cluster.call<{ ID: string; Version: { Index: number }; Spec: object }>(
    'GET',
    `/services/on-${host}`,
  );
  await cluster.call('POST', `/services/${ID}/update?version=${String(Version.Index)}`, {
    ...Spec,
    Labels: labels,
  });
}

/** Returns the time from a request until the host's kernel reports the change that contains `text`. */
async function timeChange(
  lab: Lab,
  host: string,
  text: string,
  request: () => Promise<void>,
): Promise<number> {
  const [command = '', ...args] = lab.host(host).enter(['stdbuf', '-oL', 'nft', 'monitor']);
  const monitor = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'], detached: true });
  let output = '';
  let changedMs = 0;
  monitor.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    output += chunk;
    changedMs ||= output.includes(text) ? performance.now() : 0;
  });
  try {
    await sleep(SETTLE_MS);
    const startMs = performance.now();
    await request();
    await waitUntil(`${host} applies the change`, () => Promise.resolve(changedMs > 0), {
      timeoutMs: 30_000,
      everyMs: 20,
    });
    return changedMs - startMs;
  } finally {
    if (monitor.pid !== undefined) {
      process.kill(-monitor.pid);
    }
  }
}

async function gigabitsOf({ near, far }: NetworkPath, address: string): Promise<number> {
  const { served } = await withServer(far, ['sink', 'tcp', String(SINK_PORT)], () =>
    traffic(near, ['send', 'tcp', address, String(SINK_PORT), String(flags.seconds)]),
  );
  return (JSON.parse(await served()) as { bitsPerSecond: number }).bitsPerSecond / 1e9;
}

/** Alternates between no policy and the rules, so that background load affects both equally. */
async function measure(lab: Lab): Promise<BenchFigure[]> {
  const { overlay, serviceAddress } = await createOverlayPath(lab);
  const cluster = new BenchCluster(lab, '');
  const paths = [
    { name: 'to a task', address: overlay.far.address },
    { name: 'to a VIP', address: serviceAddress },
  ].map((path) => ({ ...path, without: [] as number[], withRules: [] as number[] }));
  const changesMs: number[] = [];
  for (let round = 0; round < flags.rounds; round += 1) {
    for (const path of paths) {
      path.without.push(await gigabitsOf(overlay, path.address));
    }
    for (const policy of POLICIES) {
      // The first request adds the rules, and the second changes one.
      for (const port of [30_001, 30_002]) {
        const labels = { [policy.label]: rulesOf(policy, port) };
        changesMs.push(
          await timeChange(lab, policy.host, String(port), () => setLabels(cluster, policy, labels)),
        );
      }
    }
    await sleep(SETTLE_MS);
    for (const path of paths) {
      path.withRules.push(await gigabitsOf(overlay, path.address));
    }
    await setLabels(cluster, POLICIES[0], {});
    await timeChange(lab, 'h2', 'delete table inet', () => setLabels(cluster, POLICIES[1], {}));
    await sleep(SETTLE_MS);
  }
  return [
    ...paths.map(({ name, without, withRules }): BenchFigure => ({
      work: `TCP throughput ${name} with 1,000 rules`,
      unit: 'Gbit/s',
      value: median(withRules),
      peer: { name: 'no policy', value: median(without) },
      goal: '0.95x',
    })),
    { work: 'time until a policy change is enforced, median', unit: 'ms', value: median(changesMs) },
    { work: 'time until a policy change is enforced, maximum', unit: 'ms', value: Math.max(...changesMs) },
  ];
}

function describe({ work, unit, value, peer }: BenchFigure): string {
  const ratio = peer && ` (${peer.name}: ${peer.value.toFixed(2)}, ratio ${(value / peer.value).toFixed(2)})`;
  return `${work}: ${value.toFixed(2)} ${unit}${ratio ?? ''}`;
}

try {
  const figures = await withTemporaryLab(
    { hosts: 2, managers: 1, isBare: false, hasDatabase: false },
    'policy',
    measure,
  );
  console.log(flags.json ? JSON.stringify({ table: figures }) : figures.map(describe).join('\n'));
} catch (error) {
  console.error(`policies: ${errorMessage(error)}`);
  process.exitCode = 1;
}
