import type { BenchCluster } from './bench-cluster.ts';

/** Returns the duration of `work` in milliseconds. */
async function timed(work: () => Promise<void>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return performance.now() - startedMs;
}

export interface ManyTasksTimes {
  readonly createMs: number;
  readonly updateMs: number;
  readonly removeMs: number;
}

/** Measures the creation, forced update and removal of a service with many replicas on one host. */
export async function measureManyTasks(
  cluster: BenchCluster,
  replicas: number,
  round: number,
): Promise<ManyTasksTimes> {
  let id = '';
  const createMs = await timed(async () => {
    id = await cluster.createService({ name: `many-${String(round)}`, replicas });
    await cluster.waitRunning(id, replicas);
  });
  const before = new Set((await cluster.running(id)).map(({ ID }) => ID));
  const updateMs = await timed(async () => {
    await cluster.forceUpdate(id);
    await cluster.waitRunning(id, replicas, ({ ID }) => !before.has(ID));
  });
  const removeMs = await timed(async () => {
    await cluster.removeService(id);
    await cluster.waitNoContainers();
  });
  return { createMs, updateMs, removeMs };
}

/** Measures the time from the create request until a single replica is running. */
export async function measureOneReplica(cluster: BenchCluster, round: number): Promise<number> {
  let id = '';
  const elapsedMs = await timed(async () => {
    id = await cluster.createService({ name: `one-${String(round)}`, replicas: 1 });
    await cluster.waitRunning(id, 1);
  });
  await cluster.removeService(id);
  await cluster.waitNoContainers();
  return elapsedMs;
}

/** Measures the start of replicas on all hosts, attached to a new overlay network. */
export async function measureOverlay(
  cluster: BenchCluster,
  replicas: number,
  round: number,
): Promise<number> {
  const network = await cluster.call<{ Id: string }>('POST', '/networks/create', {
    Name: `overlay-${String(round)}`,
    Driver: 'overlay',
  });
  let id = '';
  const elapsedMs = await timed(async () => {
    id = await cluster.createService({
      name: `spread-${String(round)}`,
      replicas,
      networks: [network.Id],
    });
    await cluster.waitRunning(id, replicas);
  });
  await cluster.removeService(id);
  await cluster.waitNoContainers();
  return elapsedMs;
}
