// Usage is computed from the desired state, not from tasks. A restart, a failover or the overlap of an update therefore
// never changes it, and its cost does not depend on the number of tasks.
import {
  FILE_DIGEST_LABEL,
  STACK_LABEL,
  isRollbackRollout,
  isTerminalState,
  isUpdateUnfinished,
  releaseStepsOf,
  rollbackTarget,
  sidecarTargetOf,
  type GoodStackRevision,
  type ProjectQuota,
  type QuotaResource,
  type QuotaUsage,
  type Service,
  type ServiceSpec,
  type Stack,
  type StackRestore,
  type Task,
  type TaskSpec,
} from '@skep/model';
import { completionsOf } from '@skep/model/job-completions';
import { updateStrategyOf } from '@skep/model/update-strategy';
import { ownedByProject, projectOf, type ReadTx } from '@skep/store';

import {
  CONCURRENT_RUNS_MAX,
  scheduleLabelsOf,
  scheduleSettingsOf,
} from '../../core/cron/schedule-settings.ts';
import { matchesPlacement } from '../../core/tasks/node-fitness.ts';
import { isActive } from '../../core/tasks/slot.ts';
import { isProjectNode, usedNodesOf } from './project-nodes.ts';

export const QUOTA_RESOURCES = ['tasks', 'nanoCpus', 'memoryBytes', 'publishedPorts'] as const;

export const NO_USAGE: QuotaUsage = { nanoCpus: 0, memoryBytes: 0, tasks: 0, publishedPorts: 0 };

export function mapUsage(amountOf: (resource: QuotaResource) => number): QuotaUsage {
  return {
    nanoCpus: amountOf('nanoCpus'),
    memoryBytes: amountOf('memoryBytes'),
    tasks: amountOf('tasks'),
    publishedPorts: amountOf('publishedPorts'),
  };
}

export const sumUsage = (all: readonly QuotaUsage[]): QuotaUsage =>
  mapUsage((resource) => all.reduce((sum, usage) => sum + usage[resource], 0));

export const maxUsage = (a: QuotaUsage, b: QuotaUsage): QuotaUsage =>
  mapUsage((each) => Math.max(a[each], b[each]));

/** Returns by how much `a` exceeds `b`. */
export const excessUsage = (a: QuotaUsage, b: QuotaUsage): QuotaUsage =>
  mapUsage((resource) => Math.max(0, a[resource] - b[resource]));

/** Whether a quota limits a sum, so that concurrent changes compete for it. */
export const limitsUsage = (quota: ProjectQuota): boolean =>
  QUOTA_RESOURCES.some((resource) => quota[resource] !== undefined);

/** A service, or one that a restore will create. */
export type Workload = Pick<Service, 'id' | 'spec' | 'stopped'> & Partial<Service>;

/** Returns the spec that a failed release of a service would restore. Undefined once the release is good. */
export function reservedSpecOf(service: Workload): ServiceSpec | undefined {
  const { lastGood, specVersion = 0 } = service;
  return lastGood === undefined && isUpdateUnfinished(service) && !isRollbackRollout(service)
    ? rollbackTarget({ ...service, specVersion })?.spec
    : lastGood?.spec;
}

/** Returns the revision that a failed release of a stack would restore. Undefined once the release is good. */
export function reservedRevisionOf({
  releases,
  revision,
  incompleteDeploy,
}: Stack): GoodStackRevision | undefined {
  const [good] = releases.good;
  return good?.revision !== revision || incompleteDeploy !== undefined ? good : undefined;
}

/** The objects of one project that count toward its quota. */
export interface ProjectState {
  readonly services: readonly Workload[];
  readonly stacks: readonly Stack[];
  readonly restores: readonly StackRestore[];
  readonly oneOffs: readonly Task[];
}

export const isRunningOneOff = (task: Task): boolean => isActive(task) && !isTerminalState(task.status.state);

export function quotaStateOf(tx: ReadTx, project: string): ProjectState {
  const services = ownedByProject(tx, 'service', project).filter(
    ({ pendingDelete }) => pendingDelete !== true,
  );
  return {
    services,
    stacks: ownedByProject(tx, 'stack', project),
    restores: tx.list('stackRestore').filter(({ stack }) => projectOf(tx, stack) === project),
    oneOffs: services.flatMap(({ id }) => tx.oneOffTasksOf(id)).filter(isRunningOneOff),
  };
}

/** A task counts with its limits, which the kernel enforces, or with its reservations if they are higher. */
export function taskUsage({ resources }: TaskSpec): QuotaUsage {
  const amountOf = (resource: 'nanoCpus' | 'memoryBytes'): number =>
    Math.max(resources?.limits?.[resource] ?? 0, resources?.reservations?.[resource] ?? 0);
  return { ...NO_USAGE, tasks: 1, nanoCpus: amountOf('nanoCpus'), memoryBytes: amountOf('memoryBytes') };
}

/** Returns what the rollback of a stack needs in addition, for each service that its release has changed or removed. */
function reservedForRollback(
  stack: Stack,
  services: readonly Workload[],
  usage: ReadonlyMap<string, QuotaUsage>,
): QuotaUsage[] {
  const good = reservedRevisionOf(stack);
  const own =
    good === undefined ? [] : services.filter(({ spec }) => spec.labels?.[STACK_LABEL] === stack.name);
  if (good === undefined || own.some(({ stopped }) => stopped !== undefined)) {
    return [];
  }
  const digests = new Map(own.map(({ spec }) => [spec.name, spec.labels?.[FILE_DIGEST_LABEL]]));
  return good.services
    .filter(({ name, fileDigest }) => !digests.has(name) || digests.get(name) !== fileDigest)
    .map(({ name, usage: needed = NO_USAGE }) => excessUsage(needed, usage.get(name) ?? NO_USAGE));
}

/** Computes usage. With `placed`, a global service counts only the nodes that it has used, not all that it selects. */
export class UsageMeter {
  readonly #tx: ReadTx;
  readonly #quota: ProjectQuota;
  readonly #globals: 'desired' | 'placed';

  constructor(tx: ReadTx, quota: ProjectQuota, globals: 'desired' | 'placed' = 'desired') {
    this.#tx = tx;
    this.#quota = quota;
    this.#globals = globals;
  }

  total({ services, stacks, restores, oneOffs }: ProjectState): QuotaUsage {
    const usage = this.byService(services);
    return sumUsage([
      ...usage.values(),
      ...stacks.flatMap((stack) => reservedForRollback(stack, services, usage)),
      ...restores.map((restore) => this.#reservedBy(restore, services)),
      ...oneOffs.map(({ spec }) => taskUsage(spec)),
    ]);
  }

  /** Returns the usage by service name. Until an update has succeeded, the revision of its rollback counts too. */
  byService(services: readonly Workload[]): Map<string, QuotaUsage> {
    const byName = new Map(services.map((service) => [service.spec.name, service]));
    const usageOf = (service: Workload, spec: ServiceSpec): QuotaUsage => {
      const target = byName.get(sidecarTargetOf(spec.task) ?? '');
      const leader = target ?? { ...service, spec };
      // A staged update runs both revisions in full, for as long as its user likes.
      const sets = updateStrategyOf(leader.spec) === undefined ? 1 : 2;
      const count = service.stopped === undefined ? sets * this.taskCount(leader) : 0;
      const task = taskUsage(spec.task);
      return { ...mapUsage((each) => count * task[each]), publishedPorts: spec.endpoint?.ports?.length ?? 0 };
    };
    return new Map(
      services.map((service) => {
        const reserved = reservedSpecOf(service);
        const good = reserved === undefined ? NO_USAGE : usageOf(service, reserved);
        return [service.spec.name, maxUsage(usageOf(service, service.spec), good)];
      }),
    );
  }

  /** Returns how many tasks a service can run at once. A job counts between its runs too, so no run is rejected. */
  taskCount({ id, spec }: Pick<Workload, 'id' | 'spec'>): number {
    const { mode, labels, task } = spec;
    if (mode.type === 'replicated') {
      return Math.max(mode.replicas, releaseStepsOf(task.container).length > 0 ? 1 : 0);
    }
    const mayOverlap =
      Object.keys(scheduleLabelsOf(labels)).length > 0 && scheduleSettingsOf(labels).concurrency === 'allow';
    const perRun =
      mode.type === 'replicated-job'
        ? Math.min(mode.maxConcurrent, completionsOf(spec))
        : this.#nodeCount(id, task);
    return perRun * (mayOverlap ? CONCURRENT_RUNS_MAX : 1);
  }

  /** A node that is down or drained counts, so that its task can return. */
  #nodeCount(serviceId: string, task: TaskSpec): number {
    const used = usedNodesOf(this.#tx, serviceId);
    return this.#tx
      .list('node')
      .filter(
        (node) => used.has(node.id) || (this.#globals === 'desired' && isProjectNode(this.#quota, node)),
      )
      .filter((node) => matchesPlacement(node, task)).length;
  }

  /** A restore stops its stack, and reserves what the stack needs to start again after a success or a failure. */
  #reservedBy(restore: StackRestore, services: readonly Workload[]): QuotaUsage {
    const { stack, definition, start, phase, wasStopped } = restore;
    if (definition === undefined) {
      return NO_USAGE;
    }
    const sum = (some: readonly Workload[]): QuotaUsage => sumUsage([...this.byService(some).values()]);
    const current = services.filter(({ spec }) => spec.labels?.[STACK_LABEL] === stack);
    const mayResume = phase !== 'copying' && wasStopped !== true;
    const resumed = mayResume ? sum(current.map((each) => ({ ...each, stopped: undefined }))) : NO_USAGE;
    const restored = sum(definition.services.map(({ spec }) => ({ id: '', spec })));
    const needed = start ? restored : { ...NO_USAGE, publishedPorts: restored.publishedPorts };
    return excessUsage(maxUsage(needed, resumed), sum(current));
  }
}
