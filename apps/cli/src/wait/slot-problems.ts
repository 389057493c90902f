import {
  effectiveRestartPolicy,
  hasExited,
  isTerminalState,
  slotOrNodeOf,
  type CrashLoop,
  type RestartPolicy,
  type Task,
} from '@skep/model';
import {
  causeReason,
  explainReason,
  loopOf,
  slotsOf,
  taskFacts,
  taskReason,
  type Reason,
  type NodeLookup,
  type Reader,
} from '@skep/reasons';

/** The reason why a slot of a service is not running. */
export type SlotProblem = {
  /** The task that shows the cause, and whose logs may explain it. */
  readonly task: Task;
} & (
  | { readonly kind: 'loops'; readonly loop: CrashLoop }
  | { readonly kind: 'gave-up'; readonly restart: RestartPolicy | undefined }
  | { readonly kind: 'waits' | 'failed' }
);

/** The locale and the node lookup for messages. */
export interface MessageContext {
  readonly reader: Reader;
  readonly nodeOf?: NodeLookup;
}

/** Formats a problem with the console's messages: `web.1: Exited 5 times since 14:02, ...`. */
export function formatProblem(
  problem: SlotProblem,
  { reader, nodeOf = () => undefined }: MessageContext,
): string {
  return `${slotName(problem.task)}: ${explainReason(findingOf(problem, nodeOf), reader).headline}`;
}

function findingOf(problem: SlotProblem, nodeOf: NodeLookup): Reason {
  const facts = taskFacts(problem.task);
  const last = taskReason(facts, nodeOf);
  if (problem.kind === 'loops') {
    return causeReason({ culprit: facts, loop: { ...problem.loop, places: 1 } }, nodeOf) ?? last;
  }
  if (problem.kind !== 'gave-up') {
    return last;
  }
  const { condition } = effectiveRestartPolicy(problem.restart);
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
export function groupBySlot(tasks: readonly Task[]): Task[][] {
  const newestFirst = tasks.toSorted((a, b) => b.createdAtMs - a.createdAtMs);
  const slots = Map.groupBy(newestFirst, (task) => `${task.serviceId}/${slotOrNodeOf(task)}`);
  return [...slots.values()];
}

export function slotName({ serviceName, slot }: Task): string {
  return slot > 0 ? `${serviceName}.${String(slot)}` : serviceName;
}

/** Returns the slots in a crash loop, regardless of exit code, worst first. */
export function findCrashLoops(
  tasks: readonly Task[],
  nowMs: number,
): Extract<SlotProblem, { readonly kind: 'loops' }>[] {
  const byId = new Map(tasks.map((task) => [task.id, task]));
  return [...Map.groupBy(tasks.map(taskFacts), ({ serviceId }) => serviceId).values()]
    .flatMap(slotsOf)
    .flatMap((slot) => {
      const found = loopOf(slot, nowMs);
      const task = byId.get(found?.task.id ?? '');
      return found === undefined || task === undefined
        ? []
        : [{ kind: 'loops' as const, task, loop: found.loop }];
    })
    .sort((a, b) => b.loop.count - a.loop.count);
}

/** Returns the slots whose last task exited and will not be restarted. */
export function findExhaustedSlots(
  tasks: readonly Task[],
  restart: RestartPolicy | undefined,
): SlotProblem[] {
  return groupBySlot(tasks).flatMap((slotTasks) => {
    const [newest] = slotTasks;
    const isExhausted =
      newest?.desiredState === 'shutdown' &&
      hasExited(newest) &&
      slotTasks.every((task) => isTerminalState(task.status.state));
    return isExhausted ? [{ kind: 'gave-up' as const, task: newest, restart }] : [];
  });
}

/** Returns the exited task of a spec version that made its update fail. */
export function findUpdateFailure(tasks: readonly Task[], specVersion: number): SlotProblem | undefined {
  const ended = tasks.filter((task) => task.specVersion === specVersion && hasExited(task));
  const failed = ended.find(({ status }) => status.state !== 'complete') ?? ended[0];
  return failed === undefined ? undefined : { kind: 'failed', task: failed };
}

/** Returns the first waiting or failed task that has a reason. */
export function findFirstProblem(tasks: readonly Task[]): SlotProblem | undefined {
  for (const [newest, previous] of groupBySlot(tasks)) {
    const hasReason = newest?.status.err !== undefined || newest?.status.reason !== undefined;
    if ((newest?.status.state === 'pending' || newest?.status.state === 'starting') && hasReason) {
      return { kind: 'waits', task: newest };
    }
    const failed = [newest, previous].find(
      (task) => task !== undefined && (task.status.state === 'failed' || task.status.state === 'rejected'),
    );
    if (failed !== undefined && newest?.status.state !== 'running') {
      return { kind: 'failed', task: failed };
    }
  }
  return undefined;
}
