import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { SwarmError } from '@skep/kernel';

import { callSocket } from '../lab/local-api.ts';
import type { BenchCluster } from './bench-cluster.ts';

const TASKS = 8;
const RETRY_DELAY_MS = 10;
const PORT = 8080;
const PROBE = fileURLToPath(new URL('connect-probe.ts', import.meta.url));
const PROBE_TIMEOUT_MS = 120_000;
/** Lets every host learn of the tasks before the crash. */
const WARM_UP_MS = 2_000;

export interface FailoverTimes {
  /** Time from the power loss until the first surviving manager accepts a write. */
  readonly firstWriteMs: number;
  /** Time until the slowest surviving manager accepts a write. */
  readonly lastWriteMs: number;
  /** Number of requests that failed instead of waiting for the new leader. */
  readonly refused: number;
  /** Time until all tasks run on the remaining hosts. */
  readonly movedMs: number;
}

/**
 * Powers off the leader's host, and measures the time until each surviving manager accepts writes and until the tasks
 * are rescheduled. Restarts the host afterwards.
 */
export async function measureLeaderLoss(
  cluster: BenchCluster,
  managers: readonly string[],
  round: number,
): Promise<FailoverTimes> {
  const id = await cluster.createService({ name: `move-${String(round)}`, replicas: TASKS });
  await cluster.waitRunning(id, TASKS);
  const leader = await cluster.leader();
  const rest = managers.filter((name) => name !== leader);
  const survivor = cluster.via(rest[0] ?? '');
  const lostId = await survivor.nodeId(leader);
  // Start the clock at the disconnect: killing a host's processes takes time when all hosts share one machine.
  await cluster.lab.switch.unplug(leader);
  const startedMs = performance.now();
  const crashing = cluster.lab.crash(leader);
  const writes = await Promise.all(rest.map((name) => firstWrite(cluster, name, { round, startedMs })));
  await survivor.waitRunning(id, TASKS, ({ NodeID }) => NodeID !== lostId);
  const movedMs = performance.now() - startedMs;
  await crashing;
  await restore(survivor, leader, id);
  const times = writes.map(({ tookMs }) => tookMs);
  return {
    firstWriteMs: Math.min(...times),
    lastWriteMs: Math.max(...times),
    refused: writes.reduce((sum, { refused }) => sum + refused, 0),
    movedMs,
  };
}

export interface CrashTimes {
  /** Time from the power loss until no other host forwards a connection to the lost tasks. */
  readonly withdrawnMs: number;
  /** Time until their replacements run. */
  readonly replacedMs: number;
}

/** Powers off a worker while a client connects to a published port of all other hosts. Restarts the host afterwards. */
export async function measureWorkerLoss(cluster: BenchCluster, round: number): Promise<CrashTimes> {
  const { lab } = cluster;
  const id = await cluster.createService({
    name: `crash-${String(round)}`,
    replicas: TASKS,
    command: ['httpd', '-f', '-p', String(PORT)],
    ports: [PORT],
    // Otherwise a host that has a task would never use the worker's.
    labels: { [`skep.mesh.${String(PORT)}`]: 'even' },
  });
  await cluster.waitRunning(id, TASKS);
  const worker = await cluster.workerOf(id);
  const addresses = lab.hosts.flatMap(({ paths }) => (paths.name === worker.name ? [] : paths.address));
  const [program = '', ...args] = lab.client([process.execPath, PROBE, String(PORT), ...addresses]);
  const probe = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'], timeout: PROBE_TIMEOUT_MS });
  const lines = createInterface({ input: probe.stdout })[Symbol.asyncIterator]();
  await lines.next();
  await delay(WARM_UP_MS);
  await lab.switch.unplug(worker.name);
  const startedMs = Date.now();
  const crashing = lab.crash(worker.name);
  await cluster.waitRunning(id, TASKS, ({ NodeID }) => NodeID !== worker.id);
  const replacedMs = Date.now() - startedMs;
  probe.stdin.end();
  const withdrawnMs = Number((await lines.next()).value) - startedMs;
  await crashing;
  if (Number.isNaN(withdrawnMs) || withdrawnMs < 0) {
    const problem = withdrawnMs < 0 ? 'never reached' : 'was never withdrawn from';
    throw new SwarmError('internal', `the traffic ${problem} ${worker.name}`);
  }
  await restore(cluster, worker.name, id);
  return { withdrawnMs, replacedMs };
}

/** Sends writes to one manager sequentially until one succeeds. */
async function firstWrite(
  cluster: BenchCluster,
  host: string,
  { round, startedMs }: { readonly round: number; readonly startedMs: number },
): Promise<{ readonly tookMs: number; readonly refused: number }> {
  const socket = cluster.lab.host(host).paths.dockerSocket;
  for (let refused = 0; ; refused += 1) {
    const response = await callSocket(socket, {
      method: 'POST',
      path: '/configs/create',
      body: { Name: `after-${String(round)}-${host}-${String(refused)}`, Data: 'eA==' },
    });
    if (response.status === 201 || response.status === 200) {
      return { tookMs: performance.now() - startedMs, refused };
    }
    await delay(RETRY_DELAY_MS);
  }
}

async function restore(survivor: BenchCluster, host: string, serviceId: string): Promise<void> {
  await survivor.lab.start(host);
  await survivor.waitReady();
  await survivor.removeService(serviceId);
  await survivor.waitNoContainers();
}
