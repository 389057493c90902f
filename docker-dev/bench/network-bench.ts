import { fileURLToPath } from 'node:url';

import { errorMessage } from '@skep/kernel';
import { benchOptions, median, type BenchFigure } from '@skep/kernel/testing';

import { must } from '../lab/command.ts';
import { hostPaths, labPaths } from '../lab/paths.ts';
import {
  ECHO_PORT,
  withEchoServer,
  createNetworkPaths,
  traffic,
  withServer,
  type NetworkPath,
  type NetworkPaths,
} from './network-paths.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/**
 * Benchmarks container networking: cross-host throughput and latency against plain VXLAN, DNS, and the cost of one
 * update in a large network.
 */
interface Latency {
  readonly medianUs: number;
  readonly p99Us: number;
}

interface DnsResult extends Latency {
  readonly perSecond: number;
}

interface Cost {
  readonly ms: number;
  readonly cpuMs: number;
}

interface Flow {
  readonly bitsPerSecond: number;
  /** CPU time of both ends per GB received. It does not depend on the machine's load. */
  readonly cpuMsPerGb: number;
}

/** The flows of the overlay network, and the plain ones that they are compared with. */
const COMPARISONS = [
  { name: 'tcp', ours: 'tcp', bare: 'plain tcp' },
  { name: 'tcp through a VIP', ours: 'vip', bare: 'plain tcp' },
  { name: 'udp', ours: 'udp', bare: 'plain udp' },
] as const;
type FlowKind = (typeof COMPARISONS)[number]['ours' | 'bare'];

interface Results {
  readonly throughput?: Readonly<Record<FlowKind, Flow[]>>;
  readonly latency?: Readonly<Record<string, Latency>>;
  readonly names?: { readonly single: DnsResult; readonly tenAtOnce: DnsResult };
  readonly changes?: { readonly services: number; readonly first: Cost; readonly change: Cost };
}

const CHANGES = fileURLToPath(new URL('../../agent/src/network/bench/change-bench.ts', import.meta.url));
const LAB = 'network';
const SINK_PORT = 7000;
const REQUESTS = 2000;
const DNS_QUERIES = 10_000;
const SERVICES = 1000;

const flags = benchOptions() as {
  readonly json: boolean;
  readonly only: readonly string[];
  readonly rounds: number;
  readonly seconds: number;
  readonly scale: number;
};
const { rounds, scale } = flags;
const seconds = String(flags.seconds);
const isSelected = (part: string): boolean => flags.only.includes(part);

async function throughputOf({ near, far }: NetworkPath, protocol: 'tcp' | 'udp'): Promise<Flow> {
  const { done, served } = await withServer(far, ['sink', protocol, String(SINK_PORT)], () =>
    traffic<{ readonly cpuMs: number }>(near, ['send', protocol, far.address, String(SINK_PORT), seconds]),
  );
  const sink = JSON.parse(await served()) as Flow & { readonly bytes: number; readonly cpuMs: number };
  const cpuMsPerGb = ((done.cpuMs + sink.cpuMs) * 1e9) / sink.bytes;
  return { bitsPerSecond: sink.bitsPerSecond, cpuMsPerGb };
}

/** Interleaves the paths, so that background load affects them equally. */
async function measureThroughput({
  overlay,
  bare,
  serviceAddress,
}: NetworkPaths): Promise<Results['throughput']> {
  const vip = { ...overlay, far: { ...overlay.far, address: serviceAddress } };
  const groups = [
    [
      'tcp',
      [
        ['tcp', overlay],
        ['vip', vip],
        ['plain tcp', bare],
      ],
    ],
    [
      'udp',
      [
        ['udp', overlay],
        ['plain udp', bare],
      ],
    ],
  ] as const;
  const results: Record<FlowKind, Flow[]> = { tcp: [], vip: [], 'plain tcp': [], udp: [], 'plain udp': [] };
  for (const [protocol, paths] of groups) {
    for (let round = 1; round <= rounds; round += 1) {
      for (const [kind, path] of paths) {
        const flow = await throughputOf(path, protocol);
        results[kind].push(flow);
        console.error(`  ${kind}: ${describe(flow)}`);
      }
    }
  }
  return results;
}

async function measureLatency({
  overlay,
  bare,
  serviceAddress,
  client,
}: NetworkPaths): Promise<Results['latency']> {
  const count = String(REQUESTS * scale);
  const measureRequests = (path: NetworkPath['near'], address: string): Promise<Latency> =>
    traffic(path, ['ask', address, String(ECHO_PORT), count]);
  const rest = await withEchoServer(overlay.far, async () => ({
    'directly to a task': await measureRequests(overlay.near, overlay.far.address),
    "through the service's VIP": await measureRequests(overlay.near, serviceAddress),
    'from outside, through the routing mesh': await measureRequests(
      client,
      hostPaths(labPaths(LAB), 1).address,
    ),
  }));
  return {
    'plain VXLAN': await withEchoServer(bare.far, () => measureRequests(bare.near, bare.far.address)),
    ...rest,
  };
}

async function measureDns({ overlay }: NetworkPaths): Promise<Results['names']> {
  const names = ['on-h1', 'on-h2', 'tasks.on-h1', 'tasks.on-h2'];
  const measureRequests = (concurrency: number): Promise<DnsResult> =>
    traffic(overlay.near, [
      'names',
      '127.0.0.11',
      String(DNS_QUERIES * scale),
      String(concurrency),
      ...names,
    ]);
  await measureRequests(1);
  return { single: await measureRequests(1), tenAtOnce: await measureRequests(10) };
}

/** Runs in a new namespace without a lab. The tasks exist only as routing entries. */
async function measureChanges(): Promise<Results['changes']> {
  const program = [process.execPath, '--disable-warning=ExperimentalWarning', CHANGES];
  const unshare = ['unshare', '--net', '--mount', '--propagation', 'private'];
  const output = await must([...unshare, ...program, '--services', String(SERVICES * scale)]);
  return JSON.parse(output) as Results['changes'];
}

async function measure(): Promise<Results> {
  const changes = isSelected('changes') ? { changes: await measureChanges() } : {};
  if (!['wire', 'latency', 'names'].some(isSelected)) {
    return changes as Results;
  }
  return withTemporaryLab({ hosts: 2, managers: 1, isBare: false }, LAB, async (lab) => {
    const paths = await createNetworkPaths(lab);
    return {
      ...(isSelected('wire') ? { throughput: await measureThroughput(paths) } : {}),
      ...(isSelected('latency') ? { latency: await measureLatency(paths) } : {}),
      ...(isSelected('names') ? { names: await measureDns(paths) } : {}),
      ...changes,
    } as Results;
  });
}

const describe = ({ bitsPerSecond, cpuMsPerGb }: Flow): string =>
  `${gigabits(bitsPerSecond)} Gbit/s with ${cpuMsPerGb.toFixed(0)} ms of CPU time per GB`;
const gigabits = (bits: number): string => (bits / 1e9).toFixed(2);
const cells = (values: readonly string[]): string => values.map((value) => value.padStart(12)).join('');
const row = (name: string, ...values: readonly string[]): string => `${name.padEnd(44)}${cells(values)}`;

function table({ throughput, latency, names, changes }: Results): string {
  const lines: string[] = [];
  if (throughput !== undefined) {
    lines.push(row('host to host', 'overlay', 'plain VXLAN', 'ratio'));
    for (const comparison of COMPARISONS) {
      const medians = (of: (flow: Flow) => number): readonly number[] =>
        [comparison.ours, comparison.bare].map((kind) => median(throughput[kind].map(of)));
      const [ours = 0, theirs = 0] = medians(({ bitsPerSecond }) => bitsPerSecond);
      const speeds = [gigabits(ours), gigabits(theirs), (ours / theirs).toFixed(2)];
      lines.push(row(`${comparison.name}, Gbit/s`, ...speeds));
      const [cost = 0, bareCost = 0] = medians(({ cpuMsPerGb }) => cpuMsPerGb);
      const costs = [cost.toFixed(0), bareCost.toFixed(0), (bareCost / cost).toFixed(2)];
      lines.push(row(`${comparison.name}, CPU ms per GB`, ...costs));
    }
  }
  if (latency !== undefined) {
    lines.push('', row('request latency, us', 'median', 'p99'));
    for (const [name, { medianUs, p99Us }] of Object.entries(latency)) {
      lines.push(row(name, medianUs.toFixed(0), p99Us.toFixed(0)));
    }
  }
  if (names !== undefined) {
    lines.push('', row('DNS', 'queries/s', 'median, us', 'p99, us'));
    for (const [name, { perSecond, medianUs, p99Us }] of [
      ['sequential', names.single],
      ['10 concurrent', names.tenAtOnce],
    ] as const) {
      lines.push(row(name, perSecond.toFixed(0), medianUs.toFixed(0), p99Us.toFixed(0)));
    }
  }
  if (changes !== undefined) {
    const { services, first, change } = changes;
    lines.push('', row(`${String(services)} services of 5 tasks, ms`, 'time', 'CPU'));
    lines.push(row('initial setup', first.ms.toFixed(0), first.cpuMs.toFixed(0)));
    lines.push(row('replace one task', change.ms.toFixed(1), change.cpuMs.toFixed(1)));
  }
  return lines.join('\n');
}

function figuresOf({ throughput, latency, names, changes }: Results): BenchFigure[] {
  const speed = (flows: readonly Flow[]): number => median(flows.map((flow) => flow.bitsPerSecond)) / 1e9;
  const flows = COMPARISONS.flatMap(({ name, ours, bare }): BenchFigure[] =>
    throughput === undefined
      ? []
      : [
          {
            work: `throughput between two hosts: ${name}`,
            value: speed(throughput[ours]),
            unit: 'Gbit/s',
            peer: { name: 'plain VXLAN', value: speed(throughput[bare]) },
            goal: '0.95x',
          },
        ],
  );
  const latencies = Object.entries(latency ?? {}).map(([path, { medianUs }]): BenchFigure => {
    return { work: `request latency: ${path}`, unit: 'us', value: medianUs };
  });
  return [
    ...flows,
    ...latencies,
    ...(names === undefined
      ? []
      : [{ work: 'DNS queries', unit: '/s', value: names.single.perSecond } as const]),
    ...(changes === undefined
      ? []
      : ([
          {
            work: `initial network setup with ${String(changes.services)} services`,
            unit: 'ms',
            value: changes.first.ms,
          },
          { work: 'network update to replace one task', unit: 'ms', value: changes.change.ms },
        ] as const)),
  ];
}

try {
  const results = await measure();
  const report = { ...results, table: figuresOf(results) };
  console.log(flags.json ? JSON.stringify(report) : table(results));
} catch (error) {
  console.error(`network: ${errorMessage(error)}`);
  process.exitCode = 1;
}
