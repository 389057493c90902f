import { errorMessage } from '@skep/kernel';
import { mustCall, waitUntil, type Host, type Lab } from '@skep/lab';

/** A running container of a task, as the engine of its host reports it. */
export interface TaskContainer {
  readonly id: string;
  readonly task: string;
  readonly service: string;
  readonly host: string;
}

interface ListedContainer {
  readonly Id: string;
  readonly Labels: Readonly<Record<string, string>>;
}

interface ListedTask {
  readonly ID: string;
  readonly DesiredState: string;
  readonly Status: { readonly State: string };
}

interface ListedService {
  readonly Spec: { readonly Name: string; readonly Mode: { readonly ReplicatedJob?: object } };
  readonly ServiceStatus: { readonly DesiredTasks: number };
  readonly UpdateStatus?: { readonly State?: string };
}

const ENDED_STATES = ['complete', 'shutdown', 'failed', 'rejected', 'orphaned'];
/** How long a cluster must stay converged to count as settled. */
const QUIET_MS = 3_000;
const SETTLE_TIMEOUT_MS = 120_000;

async function list<T>({ paths }: Host, path: string): Promise<T[]> {
  return (await mustCall(paths.dockerSocket, { method: 'GET', path, timeoutMs: 10_000 })) as T[];
}

/** Lists the running containers from the engines, independently of the cluster state. `label` is `name=value`. */
export async function runningContainers(hosts: readonly Host[], label?: string): Promise<TaskContainer[]> {
  const query =
    label === undefined ? '' : `?filters=${encodeURIComponent(JSON.stringify({ label: [label] }))}`;
  const lists = hosts.map(async (host) =>
    (await list<ListedContainer>(host, `/containers/json${query}`)).map(({ Id, Labels }) => ({
      id: Id.slice(0, 12),
      task: Labels['com.docker.swarm.task.id'] ?? '',
      service: Labels['com.docker.swarm.service.name'] ?? '',
      host: host.paths.name,
    })),
  );
  return (await Promise.all(lists)).flat().toSorted((a, b) => a.id.localeCompare(b.id));
}

/** Lists the IDs of all tasks, in any state. */
export async function taskIds(lab: Lab): Promise<string[]> {
  return (await list<ListedTask>(lab.host('h1'), '/tasks')).map(({ ID }) => ID);
}

/** Describes each difference between the desired state, the managers' view and the engines. */
async function differences(lab: Lab): Promise<string[]> {
  const [ready, containers, tasks, services] = await Promise.all([
    lab.readyNodes(),
    runningContainers(lab.hosts),
    list<ListedTask>(lab.host('h1'), '/tasks'),
    list<ListedService>(lab.host('h1'), '/services?status=true'),
  ]);
  const found = ready === lab.hosts.length ? [] : [`only ${String(ready)} nodes are ready`];
  for (const { ID, DesiredState, Status } of tasks) {
    const hasContainer = containers.some(({ task }) => task === ID);
    const isServing = Status.State === 'running' && ['running', 'complete'].includes(DesiredState);
    if (hasContainer ? !isServing : !ENDED_STATES.includes(Status.State)) {
      found.push(
        `task ${ID} is ${Status.State} (desired: ${DesiredState}, container: ${String(hasContainer)})`,
      );
    }
  }
  for (const { Spec, ServiceStatus, UpdateStatus } of services) {
    const count = containers.filter(({ service }) => service === Spec.Name).length;
    if (Spec.Mode.ReplicatedJob === undefined && count !== ServiceStatus.DesiredTasks) {
      found.push(
        `${Spec.Name} has ${String(count)} containers for ${String(ServiceStatus.DesiredTasks)} tasks`,
      );
    }
    if (['updating', 'rollback_started'].includes(UpdateStatus?.State ?? '')) {
      found.push(`${Spec.Name} is updating`);
    }
  }
  return found;
}

/**
 * Waits until all nodes are ready and exactly the desired tasks run. `check` can report further problems.
 * @throws Error with the last problems.
 */
export async function waitSettled(lab: Lab, check: () => readonly string[] = () => []): Promise<void> {
  let last = { atMs: performance.now(), problems: [] as readonly string[] };
  const isSettled = async (): Promise<boolean> => {
    const problems = [
      ...(await differences(lab).catch((error: unknown) => [errorMessage(error)])),
      ...check(),
    ];
    if (problems.length > 0) {
      last = { atMs: performance.now(), problems };
    }
    return performance.now() - last.atMs >= QUIET_MS;
  };
  const wait = { timeoutMs: SETTLE_TIMEOUT_MS, everyMs: 100 * lab.hosts.length };
  await waitUntil('the cluster has settled', isSettled, wait).catch((error: unknown) => {
    throw new Error(`${errorMessage(error)}: ${last.problems.join('; ')}`);
  });
}
