import { setTimeout as sleep } from 'node:timers/promises';

import { errorMessage } from '@skep/kernel';
import { benchOptions, figureTable, type BenchFigure } from '@skep/kernel/testing';

import { must } from '../lab/command.ts';
import type { Lab } from '../lab/lab.ts';
import { mustCall } from '../lab/local-api.ts';
import { SAMPLE_IMAGE } from '../lab/paths.ts';
import { waitUntil } from '../lab/processes.ts';
import { BenchCluster } from './bench-cluster.ts';
import { cpuMs, machineCpuMs } from './process-cpu.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/** Deploys the same stacks on clusters of several sizes, with real agents and containers, and compares the CPU time. */
const flags = benchOptions() as {
  readonly json: boolean;
  readonly only: readonly string[];
  readonly stacks: number;
  readonly 'no-network': boolean;
  readonly name: string;
};
const SERVICES = 5;
const REPLICAS = 5;
const FIRST_PORT = 8000;
const DEADLINE_MS = 1_200_000;
/** Lets the hosts finish their startup before the measurement, and their network updates at its end. */
const SETTLE_MS = 3_000;

interface Usage {
  readonly totalMs: number;
  readonly agentsMs: number;
  readonly managerMs: number;
}

/** Five services on the stack's default network. The first publishes a port in the routing mesh. */
function stackFile(port: number): string {
  const service = {
    image: SAMPLE_IMAGE,
    command: ['httpd', '-f', '-p', '80'],
    stop_signal: 'SIGKILL',
    deploy: { replicas: REPLICAS },
  };
  const networkOf = (index: number): object =>
    flags['no-network'] ? { network_mode: 'none' } : index === 0 ? { ports: [`${String(port)}:80`] } : {};
  const services = Array.from({ length: SERVICES }, (_, index) => [
    `s${String(index)}`,
    { ...service, ...networkOf(index) },
  ]);
  return JSON.stringify({ services: Object.fromEntries(services) as object });
}

function usageOf({ hosts }: Lab): Usage {
  const sum = (times: readonly number[]): number => times.reduce((total, time) => total + time, 0);
  return {
    totalMs: machineCpuMs(),
    agentsMs: sum(hosts.map(({ agent }) => cpuMs(agent?.pid))),
    managerMs: sum(hosts.map(({ manager }) => cpuMs(manager?.pid))),
  };
}

async function runningTasks(cluster: BenchCluster): Promise<number> {
  const services = await cluster.call<{ ServiceStatus: { RunningTasks: number } }[]>(
    'GET',
    '/services?status=true',
  );
  return services.reduce((count, { ServiceStatus }) => count + ServiceStatus.RunningTasks, 0);
}

/** Requests every published port on every host once. A node that has not applied all changes fails the run. */
async function checkPorts(lab: Lab): Promise<void> {
  const ports = `[${String(FIRST_PORT)}-${String(FIRST_PORT + flags.stacks - 1)}]`;
  const urls = lab.hosts.map(({ paths }) => `http://${paths.address}:${ports}/`);
  await must(lab.client(['curl', '--silent', '--show-error', '--fail-early', '--max-time', '10', ...urls]));
}

type Deployment = Usage & { readonly elapsedMs: number };

/** The first deployment includes what each new process pays once, such as loading and compiling its code. */
async function measure(lab: Lab): Promise<Readonly<Record<'first' | 'second', Deployment>>> {
  const cluster = new BenchCluster(lab, SAMPLE_IMAGE);
  for (const { paths } of lab.hosts) {
    await cluster.via(paths.name).call('POST', `/images/create?fromImage=${SAMPLE_IMAGE}`);
  }
  const first = await deploy(lab, cluster);
  await removeStacks(lab, cluster);
  return { first, second: await deploy(lab, cluster) };
}

async function removeStacks(lab: Lab, cluster: BenchCluster): Promise<void> {
  for (let index = 0; index < flags.stacks; index += 1) {
    await mustCall(lab.host('h1').paths.apiSocket, {
      method: 'DELETE',
      path: `/api/v1/stacks/stack${String(index)}`,
    });
  }
  for (const { paths } of lab.hosts) {
    const isEmpty = async (): Promise<boolean> =>
      (await cluster.via(paths.name).call<unknown[]>('GET', '/containers/json?all=true')).length === 0;
    await waitUntil(`no containers on ${paths.name}`, isEmpty, { timeoutMs: DEADLINE_MS, everyMs: 1000 });
  }
}

async function deploy(lab: Lab, cluster: BenchCluster): Promise<Deployment> {
  await sleep(SETTLE_MS);
  console.error(`deploying on ${String(lab.hosts.length)} hosts`);
  const before = usageOf(lab);
  const startedMs = performance.now();
  for (let index = 0; index < flags.stacks; index += 1) {
    await mustCall(lab.host('h1').paths.apiSocket, {
      method: 'PUT',
      path: `/api/v1/stacks/stack${String(index)}`,
      body: { source: stackFile(FIRST_PORT + index) },
    });
  }
  const count = flags.stacks * SERVICES * REPLICAS;
  await waitUntil(`${String(count)} running tasks`, async () => (await runningTasks(cluster)) === count, {
    timeoutMs: DEADLINE_MS,
    everyMs: 1000,
  });
  const elapsedMs = performance.now() - startedMs;
  await sleep(SETTLE_MS);
  const after = usageOf(lab);
  console.error(`deployed on ${String(lab.hosts.length)} hosts`);
  if (!flags['no-network']) {
    await checkPorts(lab);
  }
  return {
    elapsedMs,
    totalMs: after.totalMs - before.totalMs,
    agentsMs: after.agentsMs - before.agentsMs,
    managerMs: after.managerMs - before.managerMs,
  };
}

try {
  const table: BenchFigure[] = [];
  const smallest = new Map<string, BenchFigure['peer']>();
  for (const size of flags.only) {
    const deployments = await withTemporaryLab(
      { hosts: Number(size), managers: 1, isBare: false },
      flags.name,
      measure,
    );
    for (const [name, usage] of Object.entries(deployments)) {
      const row = (work: string, ms: number): BenchFigure => ({
        work: `${size} hosts, ${name} deployment: ${work}`,
        unit: 's',
        value: ms / 1000,
      });
      const total = row('CPU time of the machine', usage.totalMs);
      const peer = smallest.get(name);
      table.push(
        { ...total, ...(peer && { peer }), ...(size === '30' && { goal: '0.67x' }) },
        row('of which swarmd', usage.agentsMs),
        row('of which the manager', usage.managerMs),
        row('until all tasks run', usage.elapsedMs),
      );
      smallest.set(name, peer ?? { name: `${size} hosts`, value: total.value });
    }
  }
  console.log(flags.json ? JSON.stringify({ table }) : figureTable(table));
} catch (error) {
  console.error(`hosts: ${errorMessage(error)}`);
  process.exitCode = 1;
}
