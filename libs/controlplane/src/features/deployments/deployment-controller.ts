import { defined } from '@skep/kernel';
import { STACK_LABEL, type Deployment, type PendingService, type Service, type Stack } from '@skep/model';
import { hasDeploymentEnded } from '@skep/model/current-deployment';
import { deploymentsOf, deploymentsOfService } from '@skep/orchestrator/core/commands/deployments';
import { rollsBackOnFailure } from '@skep/orchestrator/features/releases/stack-releases';
import type { ReadTx, StoreEvent, Subscription, WatchOptions, WriteTx } from '@skep/store';

import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';
import { observe, type ServiceOutcome } from './outcome.ts';
import { planHistory, type HistoryPlan } from './plan-history.ts';
import { serviceOutcome } from './service-outcome.ts';

/** The changes within this time share a pass. */
const DEBOUNCE_MS = 100;
/** An outcome also depends on nodes and on the wall clock, whose changes are not watched. */
const OUTCOME_TTL_MS = 10_000;
/** A service with many tasks is evaluated less often. */
const PAUSE_MS_PER_TASK = 0.1;
/** A pass ends at one of these limits, which keep it short and within one Raft entry. */
const PASS_MAX = { targets: 50, objects: 100, bytes: 256 * 1024 };

export interface DeploymentPorts extends ChangesState, ControllerPorts {
  readonly newId: () => string;
  watch(options: WatchOptions): Subscription;
}

/** Its times, like those of {@link Target}, are monotonic. */
interface CachedOutcome {
  readonly deploymentId: string;
  readonly outcome: ServiceOutcome;
  readonly notBeforeMs: number;
  dueAtMs: number;
}

/** A stack or service whose deployments may change. */
interface Target extends Pick<Deployment, 'kind' | 'name'> {
  outcomes: Map<string, CachedOutcome>;
  notBeforeMs: number;
  dueAtMs: number;
}

const keyOf = (kind: Deployment['kind'], name: string): string => `${kind}/${name.toLowerCase()}`;

/**
 * Gives deployments their result, and removes old ones. It is the only writer of a deployment whose change is stored.
 * A pass evaluates only the pending services that have changed.
 */
export class DeploymentController implements Controller {
  readonly #ports: DeploymentPorts;
  readonly #term: Term;
  readonly #subscription: Subscription;
  readonly #targets = new Map<string, Target>();
  readonly #interrupted: Set<string>;
  readonly #startedMs: number;

  constructor(ports: DeploymentPorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
    this.#startedMs = ports.clock.monotonicMs();
    this.#subscription = ports.watch({ onReady: () => term.wake(DEBOUNCE_MS) });
    const all = ports.view((tx) => tx.list('deployment'));
    all.forEach((deployment) => this.#schedule(deployment));
    this.#interrupted = new Set(all.filter((each) => !hasDeploymentEnded(each)).map(({ id }) => id));
  }

  stop(): void {
    this.#subscription.close();
  }

  async reconcile(): Promise<number | undefined> {
    const ports = this.#ports;
    const plans = ports.view((tx) => {
      this.#readEvents(tx);
      return this.#planDue(tx);
    });
    if (plans.length > 0) {
      await ports.update(leaderContext(ports), (tx) => {
        this.#term.signal.throwIfAborted();
        plans.forEach((plan) => applyPlan(tx, plan));
      });
    }
    const nextMs = [...this.#targets.values()].reduce(
      (first, { dueAtMs, notBeforeMs }) => Math.min(first, Math.max(dueAtMs, notBeforeMs)),
      Infinity,
    );
    return nextMs === Infinity ? undefined : Math.max(1, Math.ceil(nextMs - ports.clock.monotonicMs()));
  }

  #schedule({ kind, name }: Pick<Deployment, 'kind' | 'name'>): void {
    const key = keyOf(kind, name);
    this.#targets.set(key, {
      kind,
      name,
      outcomes: new Map(),
      notBeforeMs: 0,
      ...this.#targets.get(key),
      dueAtMs: 0,
    });
  }

  #readEvents(tx: ReadTx): void {
    const result = this.#subscription.poll(Infinity);
    if (result.type === 'resync') {
      this.#targets.clear();
      tx.list('deployment').forEach((deployment) => this.#schedule(deployment));
      return;
    }
    const serviceIds = new Set<string | undefined>();
    for (const event of result.entries.flatMap(({ events }) => events)) {
      if (event.kind === 'task') {
        serviceIds.add((event.new ?? event.old)?.serviceId);
      } else {
        this.#onEvent(event);
      }
    }
    serviceIds.forEach((id = '') => this.#invalidate(tx.get('service', id)));
  }

  #onEvent(event: StoreEvent): void {
    if (event.kind === 'deployment' && event.new !== undefined) {
      const { id, state, changes } = event.new;
      this.#interrupted.delete(id);
      this.#schedule(event.new);
      for (const { name, serviceId } of state === 'live' ? changes : []) {
        if (serviceId !== undefined) {
          this.#schedule({ kind: 'service', name });
        }
      }
    } else if (
      event.kind === 'stack' &&
      event.old !== undefined &&
      affectsDeployments(event.old, event.new)
    ) {
      this.#schedule({ kind: 'stack', name: event.old.name });
    } else if (event.kind === 'service' && event.old !== undefined) {
      this.#invalidate(event.old);
      if (event.new === undefined || event.new.pendingDelete === true) {
        this.#schedule({ kind: 'service', name: event.old.spec.name });
      }
    }
  }

  #invalidate(service: Service | undefined): void {
    if (service === undefined) {
      return;
    }
    const { name, labels } = service.spec;
    for (const key of [keyOf('service', name), keyOf('stack', labels?.[STACK_LABEL] ?? '')]) {
      const target = this.#targets.get(key);
      const cached = target?.outcomes.get(service.id);
      if (target !== undefined && cached !== undefined) {
        cached.dueAtMs = cached.notBeforeMs;
        target.dueAtMs = Math.min(target.dueAtMs, cached.dueAtMs);
      }
    }
  }

  #planDue(tx: ReadTx): HistoryPlan[] {
    const atMs = this.#ports.clock.monotonicMs();
    const due = [...this.#targets].filter(
      ([, { dueAtMs, notBeforeMs }]) => Math.max(dueAtMs, notBeforeMs) <= atMs,
    );
    const plans: HistoryPlan[] = [];
    let { objects, bytes } = PASS_MAX;
    for (const [key, target] of due.slice(0, PASS_MAX.targets)) {
      const plan = this.#plan(tx, target);
      const update = plan.update.slice(0, objects);
      const remove = plan.remove.slice(-objects);
      if (update.length + remove.length > 0) {
        plans.push({ update, remove });
        objects -= update.length + remove.length;
        bytes -= JSON.stringify(update).length;
        // The write may fail. It contains all pending services, so a large stack waits longer for the next one.
        target.dueAtMs = 0;
        target.notBeforeMs = atMs + target.outcomes.size;
      }
      // Moving it to the end keeps busy targets from starving the others.
      this.#targets.delete(key);
      if (target.dueAtMs !== Infinity) {
        this.#targets.set(key, target);
      }
      if (objects <= 0 || bytes <= 0) {
        break;
      }
    }
    return plans;
  }

  #plan(tx: ReadTx, target: Target): HistoryPlan {
    const { clock } = this.#ports;
    const { kind, name, outcomes } = target;
    const atMs = clock.monotonicMs();
    const deployments = deploymentsOf(tx, target);
    const targetId = tx.byName(kind, name)?.id;
    const service = deployments.length === 0 ? undefined : tx.get('service', targetId ?? '');
    target.outcomes = new Map();
    target.dueAtMs = targetId === undefined && deployments.length > 0 ? atMs + 3_600_000 : Infinity;
    return planHistory({
      deployments,
      targetId,
      stack: kind === 'stack' ? tx.byName(kind, name) : undefined,
      replacedAt:
        service && deploymentsOfService(tx, service).find(({ liveAtMs }) => liveAtMs !== undefined)?.sequence,
      interrupted: this.#interrupted,
      nowMs: clock.nowMs(),
      outcomeOf: (deployment, pending) => {
        const old = outcomes.get(pending.id);
        const cached =
          old?.deploymentId === deployment.id && old.dueAtMs > atMs
            ? old
            : this.#evaluate(tx, deployment, pending);
        target.outcomes.set(pending.id, cached);
        target.dueAtMs = Math.min(target.dueAtMs, cached.dueAtMs);
        return cached.outcome;
      },
    });
  }

  #evaluate(tx: ReadTx, deployment: Deployment, pending: PendingService): CachedOutcome {
    const [nowMs, atMs] = [this.#ports.clock.nowMs(), this.#ports.clock.monotonicMs()];
    const service = tx.get('service', pending.id);
    // A deployment from Git is created before its builds, and stores its change after them.
    const changedAtMs =
      deployment.phases.find(({ name }) => name === 'build')?.endedAtMs ?? deployment.createdAtMs;
    const timing = { changedAtMs, leaderSinceMs: nowMs - (atMs - this.#startedMs), nowMs };
    const observation =
      service === undefined || service.pendingDelete === true ? undefined : observe(tx, service, timing);
    const outcome: ServiceOutcome =
      observation === undefined
        ? { state: 'superseded' }
        : serviceOutcome(pending, observation, deployment.trigger === 'rollback');
    return {
      deploymentId: deployment.id,
      outcome,
      notBeforeMs: atMs + (observation?.taskCount() ?? 0) * PAUSE_MS_PER_TASK,
      dueAtMs: atMs + Math.min(OUTCOME_TTL_MS, (outcome.changesAtMs ?? Infinity) - nowMs),
    };
  }
}

/** Whether a stack was removed, or its automatic rollback may have a new state. */
function affectsDeployments(before: Stack, after: Stack | undefined): boolean {
  return (
    after === undefined ||
    after.releases.rollbackError !== before.releases.rollbackError ||
    rollsBackOnFailure(after) !== rollsBackOnFailure(before)
  );
}

const EVENT_TEXTS: Partial<Record<Deployment['state'], string>> = {
  live: 'is live',
  failed: 'failed',
  rolledBack: 'was rolled back',
};

function applyPlan(tx: WriteTx, { update, remove }: HistoryPlan): void {
  remove.forEach(({ id }) => tx.remove('deployment', id));
  for (const deployment of update) {
    const { id, kind, name, targetId, state, failure } = deployment;
    const text = tx.get('deployment', id)?.state === state ? undefined : EVENT_TEXTS[state];
    tx.update('deployment', deployment);
    if (text !== undefined) {
      tx.record({
        type: 'event',
        atMs: tx.nowMs,
        action: `deployment.${state}`,
        severity: failure === undefined ? 'info' : 'error',
        target: defined({ kind, name, id: targetId }),
        message: `the deployment of ${kind} ${name} ${text}${failure === undefined ? '' : `: ${failure.message}`}`,
        attributes: { deployment: id, ...(failure === undefined ? {} : { why: failure.message }) },
      });
    }
  }
}
