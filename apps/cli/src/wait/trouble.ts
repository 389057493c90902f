import {
  compareTaskStates,
  crashLoopOf,
  effectiveRestartPolicy,
  isTerminalState,
  slotOrNodeOf,
  type CrashLoop,
  type RestartPolicy,
  type Task,
} from '@skep/model';
import {
  causeFinding,
  explainFinding,
  taskFacts,
  taskFinding,
  type Finding,
  type NodeLookup,
  type Reader,
} from '@skep/reasons';

/** What keeps a place of a service from running. `tell` puts it into words. */
export type Trouble = {
  /** The task that shows why, and whose last lines may tell more. */
  readonly task: Task;
} & (
  | { readonly kind: 'loops'; readonly loop: CrashLoop }
  | { readonly kind: 'gave-up'; readonly restart: RestartPolicy | undefined }
  | { readonly kind: 'waits' | 'failed' }
);

/** Who is told, and the nodes that sentences name. */
export interface Telling {
  readonly reader: Reader;
  readonly nodeOf?: NodeLookup;
}

/** The place and what is wrong with it, in the sentences of the console: `web.1: Ended 5 times since 14:02, ...`. */
export function tell(trouble: Trouble, { reader, nodeOf = () => undefined }: Telling): string {
  return `${nameOf(trouble.task)}: ${explainFinding(findingOf(trouble, nodeOf), reader).headline}`;
}

function findingOf(trouble: Trouble, nodeOf: NodeLookup): Finding {
  const facts = taskFacts(trouble.task);
  const last = taskFinding(facts, nodeOf);
  if (trouble.kind === 'loops') {
    return causeFinding({ culprit: facts, loop: { ...trouble.loop, places: 1 } }, nodeOf) ?? last;
  }
  if (trouble.kind !== 'gave-up') {
    return last;
  }
  const { condition } = effectiveRestartPolicy(trouble.restart);
  const self = facts.serviceName;
  if (last.code !== 'run.maxattempts') {
    return { code: 'run.left', params: { self, condition }, cause: last };
  }
  // That it is given up has taken the place of the reason why it ended.
  const code = facts.status.container?.exitCode;
  return code === undefined
    ? last
    : { ...last, cause: { code: 'run.exit', params: { self, code: String(code) } } };
}

/** Tasks by the place they fill, the newest first. */
export function placesOf(tasks: readonly Task[]): Task[][] {
  const places = new Map<string, Task[]>();
  for (const task of [...tasks].sort((a, b) => b.createdAtMs - a.createdAtMs)) {
    const key = `${task.serviceId}/${slotOrNodeOf(task)}`;
    places.set(key, [...(places.get(key) ?? []), task]);
  }
  return [...places.values()];
}

export function nameOf({ serviceName, slot }: Task): string {
  return slot > 0 ? `${serviceName}.${String(slot)}` : serviceName;
}

/** Places whose containers end again and again, whatever their exit code; the worst first. */
export function loopsOf(
  tasks: readonly Task[],
  nowMs: number,
): Extract<Trouble, { readonly kind: 'loops' }>[] {
  return placesOf(tasks)
    .flatMap(([newest, ...older]) => {
      const isWanted = newest !== undefined && compareTaskStates(newest.desiredState, 'running') <= 0;
      const loop = isWanted ? crashLoopOf(newest, nowMs) : undefined;
      if (newest === undefined || loop === undefined) {
        return [];
      }
      const last = [newest, ...older].find((task) => isTerminalState(task.status.state)) ?? newest;
      return [{ kind: 'loops' as const, task: last, loop }];
    })
    .sort((a, b) => b.loop.count - a.loop.count);
}

/** Places that stay empty: their last task ended by itself, and the restart policy starts no other. */
export function givenUpOf(tasks: readonly Task[], restart: RestartPolicy | undefined): Trouble[] {
  return placesOf(tasks).flatMap((place) => {
    const [newest] = place;
    const isOver =
      newest?.desiredState === 'shutdown' &&
      hasEndedByItself(newest) &&
      place.every((task) => isTerminalState(task.status.state));
    return isOver ? [{ kind: 'gave-up' as const, task: newest, restart }] : [];
  });
}

function hasEndedByItself({ status: { state } }: Task): boolean {
  return state === 'failed' || state === 'rejected' || state === 'complete';
}

/** How the tasks of one version ended that made its rollout fail. */
export function failureOf(tasks: readonly Task[], specVersion: number): Trouble | undefined {
  const ended = tasks.filter((task) => task.specVersion === specVersion && hasEndedByItself(task));
  const failed = ended.find(({ status }) => status.state !== 'complete') ?? ended[0];
  return failed === undefined ? undefined : { kind: 'failed', task: failed };
}

/** Why tasks wait for a node, or ended: the first reason there is. */
export function reasonOf(tasks: readonly Task[]): Trouble | undefined {
  for (const [newest, before] of placesOf(tasks)) {
    const isTold = newest?.status.err !== undefined || newest?.status.reason !== undefined;
    if (newest?.status.state === 'pending' && isTold) {
      return { kind: 'waits', task: newest };
    }
    const failed = [newest, before].find(
      (task) => task !== undefined && (task.status.state === 'failed' || task.status.state === 'rejected'),
    );
    if (failed !== undefined && newest?.status.state !== 'running') {
      return { kind: 'failed', task: failed };
    }
  }
  return undefined;
}
