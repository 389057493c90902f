import { setTimeout as delay } from 'node:timers/promises';

import { errorMessage } from '@skep/kernel';
import { benchOptions, type BenchFigure } from '@skep/kernel/testing';

import type { Host } from '../lab/host.ts';
import type { Lab } from '../lab/lab.ts';
import { BenchCluster } from './bench-cluster.ts';
import { hasDocker, withDockerLab } from './docker-lab.ts';
import { hostCpuMs, hostMemory, type ProgramMemory } from './host-memory.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/**
 * Benchmarks the memory of a worker and a manager with idle tasks, of the worker after task churn, and of Docker with
 * the same containers. Also measures the CPU usage of the idle hosts.
 */
interface Row {
  readonly what: string;
  readonly goalMb?: number;
  readonly programs: readonly ProgramMemory[];
  /** Percent of one core. */
  readonly cpuPercent?: number;
  readonly goalCpuPercent?: number;
}

const TASKS = 20;
/** Task churn: the number of rounds, and the tasks in each. */
const ROUNDS = 3;
const ROUND_TASKS = 100;
const SERVICES = 5000;
const SERVICE_BATCH_SIZE = 20;
/** Time for an idle daemon to release its memory. */
const SETTLE_MS = 65_000;
const IDLE_CPU_MS = 60_000;
const WORKER = 'h2';

const flags = benchOptions() as {
  readonly json: boolean;
  readonly 'no-peer': boolean;
  readonly only: readonly string[];
  readonly scale: number;
};
const { scale } = flags;
const tasks = TASKS * scale;

/** Reads the memory of a host, and then measures its CPU usage. */
async function measureIdle(host: Host): Promise<Pick<Row, 'programs' | 'cpuPercent'>> {
  const programs = hostMemory(host);
  const beforeMs = hostCpuMs(host);
  await delay(IDLE_CPU_MS);
  return { programs, cpuPercent: (100 * (hostCpuMs(host) - beforeMs)) / IDLE_CPU_MS };
}

async function measureHosts(lab: Lab): Promise<Row[]> {
  const cluster = new BenchCluster(lab, (await lab.status()).sampleImage);
  const onHost = (name: string, host: string, replicas: number): Promise<string> =>
    cluster.createService({ name, replicas, constraints: [`node.hostname==${host}`] });
  for (const { paths } of lab.hosts) {
    await cluster.waitRunning(await onHost(`idle-${paths.name}`, paths.name, tasks), tasks);
  }
  console.error(`${String(tasks)} tasks run on each host`);
  await delay(SETTLE_MS);
  const goals = scale === 1 ? { worker: { goalMb: 75 }, manager: { goalMb: 190 } } : undefined;
  const [worker, manager] = await Promise.all([measureIdle(lab.host(WORKER)), measureIdle(lab.host('h1'))]);
  const rows: Row[] = [
    {
      what: `worker, ${String(tasks)} idle tasks`,
      ...(goals && { ...goals.worker, goalCpuPercent: 0.3 }),
      ...worker,
    },
    { what: `manager, ${String(tasks)} idle tasks`, ...goals?.manager, ...manager },
  ];
  for (let round = 1; round <= ROUNDS * scale; round += 1) {
    const id = await onHost(`round-${String(round)}`, WORKER, ROUND_TASKS);
    await cluster.waitRunning(id, ROUND_TASKS);
    await cluster.removeService(id);
    await cluster.via(WORKER).waitContainers(tasks);
  }
  const churned = String(ROUNDS * ROUND_TASKS * scale);
  console.error(`${churned} more tasks were started and removed on ${WORKER}`);
  await delay(SETTLE_MS);
  return [
    ...rows,
    { what: `worker after ${churned} tasks`, ...goals?.worker, programs: hostMemory(lab.host(WORKER)) },
  ];
}

/** Returns the manager's additional memory per service, in KB. */
async function measureServices(lab: Lab): Promise<number> {
  const cluster = new BenchCluster(lab, (await lab.status()).sampleImage);
  const managerMb = (): number =>
    hostMemory(lab.host('h1')).find(({ program }) => program === 'manager')?.pssMb ?? Number.NaN;
  await delay(SETTLE_MS);
  const beforeMb = managerMb();
  for (let created = 0; created < SERVICES * scale; created += SERVICE_BATCH_SIZE) {
    const names = Array.from({ length: SERVICE_BATCH_SIZE }, (_, index) => `app-${String(created + index)}`);
    await Promise.all(names.map((name) => cluster.createService({ name, replicas: 0 })));
  }
  console.error(`${String(SERVICES * scale)} services were created`);
  await delay(SETTLE_MS);
  return ((managerMb() - beforeMb) * 1024) / (SERVICES * scale);
}

/** Measures a manager node: dockerd is worker and manager in one process. */
async function measurePeer(): Promise<Row[]> {
  if (flags['no-peer'] || !hasDocker()) {
    return [];
  }
  return withDockerLab({ hosts: 1, managers: 1 }, 'memory-docker', async (lab) => {
    const cluster = new BenchCluster(lab, (await lab.status()).sampleImage);
    await cluster.waitRunning(await cluster.createService({ name: 'idle', replicas: tasks }), tasks);
    await delay(SETTLE_MS);
    return [{ what: `Docker, ${String(tasks)} idle tasks`, ...(await measureIdle(lab.host('h1'))) }];
  });
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0);
const pssOf = ({ programs }: Row): number => sum(programs.map(({ pssMb }) => pssMb));

function table(rows: readonly Row[]): string {
  const line = (cells: readonly string[]): string =>
    cells.map((cell, index) => (index === 0 ? cell.padEnd(34) : cell.padStart(14))).join('');
  return [
    line(['MB', 'PSS', 'anonymous', 'goal', '% of a core']),
    ...rows.flatMap(({ what, goalMb, programs, cpuPercent }) => [
      line([
        what,
        sum(programs.map(({ pssMb }) => pssMb)).toFixed(1),
        sum(programs.map(({ ownMb }) => ownMb)).toFixed(1),
        goalMb === undefined ? '' : String(goalMb),
        cpuPercent?.toFixed(2) ?? '',
      ]),
      ...programs.map(({ program, processes, pssMb, ownMb }) =>
        line([`  ${program} (${String(processes)})`, pssMb.toFixed(1), ownMb.toFixed(1)]),
      ),
    ]),
  ].join('\n');
}

function figuresOf(
  hosts: readonly Row[],
  [docker]: readonly Row[],
  serviceKb: number | undefined,
): BenchFigure[] {
  const peer = docker === undefined ? {} : { peer: { name: 'Docker', value: pssOf(docker) } };
  const service = { work: 'memory of a manager, per service', unit: 'KB', goal: '10 KB' } as const;
  const rows = hosts.map((row): BenchFigure => ({
    work: `memory of a ${row.what}`,
    unit: 'MB',
    value: pssOf(row),
    ...peer,
    ...(row.goalMb === undefined ? {} : { goal: `${String(row.goalMb)} MB` }),
  }));
  const cpuPeer =
    docker?.cpuPercent === undefined ? {} : { peer: { name: 'Docker', value: docker.cpuPercent } };
  const cpu = hosts.flatMap(({ what, cpuPercent: value, goalCpuPercent }): BenchFigure[] => {
    const goal = goalCpuPercent === undefined ? {} : { goal: `${String(goalCpuPercent)}%` };
    return value === undefined ? [] : [{ work: `CPU of a ${what}`, unit: '%', value, ...cpuPeer, ...goal }];
  });
  return [...rows, ...cpu, ...(serviceKb === undefined ? [] : [{ ...service, value: serviceKb }])];
}

try {
  const parts = new Set(flags.only);
  const hasHosts = parts.has('hosts');
  const hosts = hasHosts
    ? await withTemporaryLab({ hosts: 2, managers: 1, isBare: false }, 'memory', measureHosts)
    : [];
  const serviceKb = parts.has('services')
    ? await withTemporaryLab({ hosts: 1, managers: 1, isBare: false }, 'memory', measureServices)
    : undefined;
  const peer = hasHosts ? await measurePeer() : [];
  const rows = [...hosts, ...peer];
  const service =
    serviceKb === undefined
      ? []
      : [
          `A manager uses ${serviceKb.toFixed(1)} KB per service with ${String(SERVICES * scale)} services (goal 10).`,
        ];
  console.log(
    flags.json
      ? JSON.stringify({ rows, table: figuresOf(hosts, peer, serviceKb) })
      : [...(rows.length === 0 ? [] : [table(rows)]), ...service].join('\n'),
  );
} catch (error) {
  console.error(`memory: ${errorMessage(error)}`);
  process.exitCode = 1;
}
