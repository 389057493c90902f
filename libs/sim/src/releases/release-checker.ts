import { hasExited, slotOrNodeOf, type Service, type ServiceSpec, type Task } from '@skep/model';
import { Violation, desiredStateOf, isLost, isShownRunning } from '@skep/orchestrator/checkers';
import type { ReadTx, StoreEvent } from '@skep/store';

import { isSkippedByRollback } from '../checkers/requested-stops.ts';
import { allowsNode, mustStopFirst } from '../checkers/rollout-stops.ts';
import type { Problem } from '../swarm/convergence.ts';
import { isHealthy, type SimContainer } from '../swarm/sim-engine.ts';
import { MONITOR_MS, isCrashing, migrationOf, tagOf, type App } from './release-specs.ts';

/** The restart delay allows one task per second. */
const HOT_LOOP = { tasks: 10, withinMs: 4_000 } as const;
/** Covers an election, the return of the nodes and the backoff of a retry. */
const DEADLINE_SLACK_MS = 30_000;

const imageOf = ({ task }: ServiceSpec): string => task.container.image;
const isRollback = ({ updateStatus }: Service): boolean =>
  updateStatus?.state.startsWith('rollback') === true || updateStatus?.isRevisionRollback === true;

const waitsForMigration = ({ waitingFor, preStart }: Service): boolean =>
  waitingFor !== undefined ||
  (preStart !== undefined && preStart.state !== 'succeeded' && preStart.isAbandoned !== true);

export const isUpdating = ({ updateStatus }: Service): boolean =>
  updateStatus?.state === 'updating' || updateStatus?.state === 'rollback_started';

export const hasPassedMonitor = ({ startedAtMs = Infinity, endedAtMs }: Task, nowMs: number): boolean =>
  (endedAtMs ?? nowMs) - startedAtMs >= MONITOR_MS;

/**
 * Checks the releases of one application. It derives which revisions are good from containers and task states, and never
 * reads the leader's own record of them.
 */
export class ReleaseChecker {
  readonly app: App;
  readonly figures = { liveReleases: 0, failedReleases: 0, rollbacks: 0, migrations: 0 };
  /** The revisions that went live, oldest first. */
  readonly live: ServiceSpec[] = [];
  readonly #nodeIds: readonly string[];
  readonly #tasks = new Map<string, Task>();
  readonly #containers = new Map<SimContainer, Task>();
  /** The last live revision, and those that were deployed since. */
  #candidates: ServiceSpec[] = [];
  /** The image that the latest revision replaced by a rollback, if it had not failed yet. A second rollback restores it. */
  #undone: string | undefined;
  readonly #rollbackVersions = new Set<number>();
  readonly #creationsMs = new Map<string, readonly number[]>();
  readonly #migrationTags = { created: 0, succeeded: 0 };
  /** Images that a user has deployed again without their migration. */
  readonly #waived = new Set<string>();
  readonly #steps = new Set<string>();
  /** When the rollout last took a new step, on the leader's clock. */
  #progressMs = 0;
  #service: Service | undefined;
  /** Nothing served when the release was deployed. The old revision then starts only if the release fails. */
  #isColdStart = false;

  constructor(app: App, nodeIds: readonly string[]) {
    this.app = app;
    this.#nodeIds = nodeIds;
  }

  get service(): Service | undefined {
    return this.#service;
  }

  onContainer(container: SimContainer): void {
    const task = this.#tasks.get(container.taskId);
    const { image, state, exitCode } = container;
    const tags = this.#migrationTags;
    if (task !== undefined && this.#isMigration(task)) {
      if (state === 'exited' && exitCode === 0) {
        this.figures.migrations += 1;
        tags.succeeded = Math.max(tags.succeeded, tagOf(image));
      }
    } else if (task !== undefined && state === 'running') {
      this.#containers.set(container, task);
      if (this.app.migration !== 'none' && tagOf(image) > tags.succeeded && !this.#waived.has(image)) {
        throw this.#violation(
          'anytime_migrationRunsFirst',
          `started ${image} before its migration succeeded`,
        );
      }
    }
  }

  onApplied(tx: ReadTx, events: readonly StoreEvent[], nowMs: number): void {
    const service = tx.get('service', this.app.name);
    if (service !== undefined && service.version !== this.#service?.version) {
      this.#onService(service, tx.tasksByService(service.id));
      this.#service = service;
      // A migration that was rolled back blocks only the rollouts that began before.
      const migration = tx.get('service', migrationOf(this.app));
      if (
        migration !== undefined &&
        isSkippedByRollback(migration) &&
        migration.specVersion < service.specVersion
      ) {
        this.#waived.add(imageOf(service.spec));
      }
    }
    for (const event of events) {
      if (event.kind === 'task' && event.new !== undefined) {
        this.#onTask(event.new, nowMs);
      }
    }
  }

  #isMigration(task: Task): boolean {
    const isStep = task.oneOff?.serviceId === this.app.name && task.oneOff.preStartStep !== undefined;
    return isStep || task.serviceId === migrationOf(this.app);
  }

  #onService(service: Service, tasks: readonly Task[]): void {
    const { spec, specVersion, updateStatus, updatedAtMs } = service;
    const before = this.#service;
    this.#candidates.push(spec);
    this.#step([specVersion, service.resumedAtMs, updateStatus?.resumedAtMs], updatedAtMs);
    if (specVersion !== before?.specVersion) {
      this.#onRevision(service, before, tasks);
    }
    if (this.#rollbackVersions.has(specVersion) && waitsForMigration(service)) {
      throw this.#violation('anytime_rollbackDoesNotWait', 'waits for a migration after a rollback');
    }
    if (before !== undefined && isUpdating(before) && updateStatus?.state !== before.updateStatus?.state) {
      this.#onOutcome(service, tasks);
    }
  }

  #onRevision(service: Service, before: Service | undefined, tasks: readonly Task[]): void {
    this.#isColdStart = service.stopped !== undefined || !tasks.some(isShownRunning);
    if (isRollback(service)) {
      this.#onRollback(service);
    }
    const replaced = before && imageOf(before.spec);
    const hasFailed = tasks.some((task) => task.spec.container.image === replaced && hasExited(task));
    this.#undone = isRollback(service) && !hasFailed ? replaced : undefined;
  }

  #onOutcome({ spec, updateStatus, updatedAtMs }: Service, tasks: readonly Task[]): void {
    this.figures.failedReleases += Number(updateStatus?.failure !== undefined);
    const serving = tasks.filter((task) => desiredStateOf(task) === 'running');
    const isComplete = updateStatus?.completedAtMs !== undefined && serving.every(isShownRunning);
    if (
      isComplete &&
      serving.some((task) => hasPassedMonitor(task, updatedAtMs)) &&
      this.#fills(spec, this.#healthy([spec]))
    ) {
      this.figures.liveReleases += 1;
      this.live.push(spec);
      this.#candidates = [spec];
    }
  }

  #onRollback({ spec, specVersion }: Service): void {
    this.figures.rollbacks += 1;
    this.#rollbackVersions.add(specVersion);
    if (!this.#hasServed(spec)) {
      const constraints = JSON.stringify(spec.task.placement?.constraints ?? []);
      throw this.#violation(
        'anytime_rollbackTargetServed',
        `returned to ${imageOf(spec)} ${constraints}, which never served`,
      );
    }
  }

  #hasServed(spec: ServiceSpec): boolean {
    const image = imageOf(spec);
    return (
      this.#nodeIds.some((id) => allowsNode(spec, id)) &&
      (!isCrashing(image) || image === this.#undone) &&
      [...this.#containers.keys()].some(
        (each) => each.image === image && (each.health ?? 'healthy') === 'healthy',
      )
    );
  }

  #onTask(task: Task, nowMs: number): void {
    if (!this.#isMigration(task) && task.serviceId !== this.app.name) {
      return;
    }
    const key = [task.serviceName, slotOrNodeOf(task), task.specVersion].join('/');
    if (!this.#tasks.has(task.id)) {
      this.#onCreated(task, key, nowMs);
    }
    // An adopted task of an earlier revision keeps its slot until a rollout reaches it.
    if (
      this.#service?.id === task.serviceId &&
      isShownRunning(task) &&
      isLost(this.#tasks.get(task.id) ?? task)
    ) {
      this.#candidates.push({ ...this.#service.spec, task: task.spec });
    }
    this.#tasks.set(task.id, task);
    this.#step([key, task.status.state], task.updatedAtMs);
  }

  #onCreated(task: Task, key: string, nowMs: number): void {
    const recent = [...(this.#creationsMs.get(key) ?? []), nowMs].filter(
      (atMs) => nowMs - atMs < HOT_LOOP.withinMs,
    );
    this.#creationsMs.set(key, recent);
    if (recent.length >= HOT_LOOP.tasks) {
      throw this.#violation('anytime_noHotLoop', `created ${String(recent.length)} tasks in a row as ${key}`);
    }
    if (this.#isMigration(task)) {
      const { image } = task.spec.container;
      if (tagOf(image) < this.#migrationTags.created) {
        throw this.#violation('anytime_noOldMigration', `runs the migration ${image} after a newer one`);
      }
      this.#migrationTags.created = tagOf(image);
    }
  }

  /** Repeating a step, as a retry does, is no progress. */
  #step(parts: readonly (string | number | undefined)[], atMs: number): void {
    if (!this.#steps.has(parts.join())) {
      this.#steps.add(parts.join());
      this.#progressMs = Math.max(this.#progressMs, atMs);
    }
  }

  /** Call it only while no faults are injected. */
  checkDeadline(leaderNowMs: number, faultFreeMs: number): void {
    const { deadlineMs = Infinity } = this.app;
    const stalledMs = Math.min(leaderNowMs - this.#progressMs, faultFreeMs);
    if (
      this.#service !== undefined &&
      isUpdating(this.#service) &&
      stalledMs > deadlineMs + DEADLINE_SLACK_MS
    ) {
      throw this.#violation('eventually_updateHasOutcome', `made no progress for ${String(stalledMs)} ms`);
    }
  }

  /** Whether all replicas run the current spec, and nothing else runs. */
  get isLive(): boolean {
    const service = this.#service;
    if (service === undefined || isUpdating(service)) {
      return false;
    }
    const healthy = this.#healthy([service.spec]);
    const running = [...this.#containers.keys()].filter(({ state }) => state === 'running');
    return this.#fills(service.spec, healthy) && healthy.length === running.length;
  }

  /** Every replica must serve, with the last live revision or with a newer one that works. */
  replicaProblem(): Problem | undefined {
    const service = this.#service;
    const served = this.#candidates.filter((spec) => this.#hasServed(spec));
    if (
      service === undefined ||
      acceptsOutage(this.app, service) ||
      served.some((spec) => isCrashing(imageOf(spec)))
    ) {
      return undefined;
    }
    const hasFailed = service.updateStatus?.failure !== undefined;
    if (this.#isColdStart && !hasFailed && !isRollback(service)) {
      return undefined;
    }
    // A task gets traffic only once the leader knows that it runs.
    const healthy = this.#healthy(served).filter((task) => isShownRunning(this.#tasks.get(task.id) ?? task));
    const text = `${this.app.name} has ${String(healthy.length)} good replicas; its release ${imageOf(service.spec)} is ${service.updateStatus?.state ?? 'deployed'}`;
    return served.some((spec) => this.#fills({ ...spec, mode: service.spec.mode }, healthy))
      ? undefined
      : { property: 'eventually_lastGoodServes', text };
  }

  /** Returns the tasks with a healthy container of one of the revisions. */
  #healthy(specs: readonly ServiceSpec[]): Task[] {
    return [...this.#containers].flatMap(([container, task]) =>
      isHealthy(container) &&
      specs.some((spec) => imageOf(spec) === container.image && allowsNode(spec, task.nodeId))
        ? task
        : [],
    );
  }

  #fills(spec: ServiceSpec, tasks: readonly Task[]): boolean {
    const nodeIds = this.#nodeIds.filter((id) => allowsNode(spec, id));
    return spec.mode.type === 'replicated'
      ? new Set(tasks.map(({ slot }) => slot)).size === spec.mode.replicas
      : nodeIds.length > 0 && nodeIds.every((id) => tasks.some(({ nodeId }) => nodeId === id));
  }

  #violation(property: string, text: string): Violation {
    return new Violation(property, `${this.app.name} ${text}`);
  }
}

/** With stop-first, a task that fails after it was prepared costs its slot until the update fails. */
function acceptsOutage({ deadlineMs, isProbed }: App, service: Service): boolean {
  const image = imageOf(service.spec);
  // A failing readiness check never ends a task.
  const hangs = image.startsWith('hung:') || (isProbed && image.startsWith('sick:'));
  const isTolerated =
    service.spec.update?.failureAction === 'continue' && /^(nostart|abort|sick|hung):/.test(image);
  return (
    mustStopFirst(service) &&
    (isTolerated || (hangs && deadlineMs === undefined && service.updateStatus?.failure === undefined))
  );
}
