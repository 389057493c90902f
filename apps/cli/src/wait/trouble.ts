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

/** The reason why a slot of a service is not running. */
export type Trouble = {
  /** The task that shows the cause, and whose logs may explain it. */
  readonly task: Task;
} & (
  | { readonly kind: 'loops'; readonly loop: CrashLoop }
  | { readonly kind: 'gave-up'; readonly restart: RestartPolicy | undefined }
  | { readonly kind: 'waits' | 'failed' }
);

/** The locale and the node lookup for messages. */
export interface Telling {
  readonly reader: Reader;
  readonly nodeOf?: NodeLookup;
}

/** Formats a problem with the console's messages: `web.1: Exited 5 times since 14:02, ...`. */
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
  // `run.maxattempts` has replaced the exit reason, so restore that as the cause.
  const code = facts.status.container?.exitCode;
  return code === undefined
    ? last
    : { ...last, cause: { code: 'run.exit', params: { self, code: String(code) } } };
}

/** Groups tasks by slot, newest first. */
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

/** Returns the slots in a crash loop, regardless of exit code, worst first. */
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

/** Returns the slots whose last task exited and will not be restarted. */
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

/** Returns the exited task of a spec version that made its update fail. */
export function failureOf(tasks: readonly Task[], specVersion: number): Trouble | undefined {
  const ended = tasks.filter((task) => task.specVersion === specVersion && hasEndedByItself(task));
  const failed = ended.find(({ status }) => status.state !== 'complete') ?? ended[0];
  return failed === undefined ? undefined : { kind: 'failed', task: failed };
}

/** Returns the first pending or failed task that has a reason. */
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
