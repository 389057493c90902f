import {
  STACK_LABEL,
  hasReleaseFailed,
  isRollbackRollout,
  type Deployment,
  type Service,
  type Stack,
} from '@skep/model';
import { releasedPayloads, settlePayloads } from '@skep/orchestrator/features/references/retained-objects';
import { failureToRollBack } from '@skep/orchestrator/features/releases/stack-releases';
import { completeRelease, isSettlementDue } from '@skep/orchestrator/features/stacks/stack-prune';
import type { Kind, ReadTx, StoreEvent, Subscription, WatchOptions } from '@skep/store';

import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';
import { recordServiceChanges } from './deploy-history.ts';
import { isRequestError } from './dry-run.ts';
import type { StackDeployer } from './stack-deployer.ts';
import type { Requester } from './stack-ports.ts';

/** The changes within this time share a pass. */
const DEBOUNCE_MS = 50;
const WATCHED: ReadonlySet<Kind> = new Set(['deployment', 'stack', 'service', 'secret', 'config']);

/** What the release of a stack records about a separate update of a service. */
function rolloutResultOf(service: Service | undefined): string | undefined {
  if (service === undefined || service.pendingDelete === true) {
    return undefined;
  }
  const rollback = isRollbackRollout(service) ? `rollback ${String(service.specVersion)}` : undefined;
  return hasReleaseFailed(service) ? 'failed' : rollback;
}

export interface ReleasePorts<C extends Requester> extends ChangesState, ControllerPorts {
  readonly newId: () => string;
  watch(options: WatchOptions): Subscription;
  readonly stacks: Pick<StackDeployer<C>, 'deploy'>;
  /** Returns the caller of the changes that the cluster makes automatically. */
  systemCaller(): C;
}

/**
 * Stores the state of each stack's release, and acts on it. A good release promotes its scheduled jobs, and what only
 * the previous one needed is removed. A failed one is rolled back if its Compose file requests that.
 */
export class ReleaseController<C extends Requester> implements Controller {
  readonly #ports: ReleasePorts<C>;
  readonly #subscription: Subscription;
  #isDue = true;
  /** The names of the stacks to examine. Undefined for all. */
  #stackNames: Set<string> | undefined;

  constructor(ports: ReleasePorts<C>, term: Term) {
    this.#ports = ports;
    this.#subscription = ports.watch({
      onReady: () => term.wake(DEBOUNCE_MS),
    });
  }

  stop(): void {
    this.#subscription.close();
  }

  async reconcile(): Promise<undefined> {
    const ports = this.#ports;
    const polled = this.#subscription.poll(Infinity);
    if (polled.type === 'resync') {
      this.#isDue = true;
      this.#stackNames = undefined;
    } else {
      polled.entries.forEach(({ events }) => events.forEach((event) => this.#onEvent(event)));
    }
    if (!this.#isDue) {
      return;
    }
    const { due, failed, hasPayloads } = ports.view((tx) => {
      const stacks = this.#stacksToExamine(tx);
      return {
        due: stacks.filter((stack) => isSettlementDue(tx, stack)),
        failed: stacks.flatMap((stack) => {
          const deployment = failureToRollBack(tx, stack);
          return deployment === undefined ? [] : { stack, deployment };
        }),
        hasPayloads: releasedPayloads(tx).length > 0,
      };
    });
    // A stack stays until nothing is due for it, because a write may fail or do only a part.
    this.#stackNames = new Set([...due, ...failed.map(({ stack }) => stack)].map(({ name }) => name));
    const results = await Promise.allSettled([
      ...due.map((stack) => this.#complete(stack)),
      ...failed.map(({ stack, deployment }) => this.#rollBack(stack, deployment)),
      ...(hasPayloads ? [ports.update(leaderContext(ports), settlePayloads)] : []),
    ]);
    const rejected = results.find((result) => result.status === 'rejected');
    if (rejected !== undefined) {
      throw rejected.reason;
    }
    this.#isDue = false;
  }

  #onEvent(event: StoreEvent): void {
    this.#isDue ||= WATCHED.has(event.kind);
    if (event.kind === 'stack' || event.kind === 'deployment') {
      this.#stackNames?.add((event.new ?? event.old)?.name ?? '');
    } else if (event.kind === 'service' && rolloutResultOf(event.old) !== rolloutResultOf(event.new)) {
      this.#stackNames?.add((event.new ?? event.old)?.spec.labels?.[STACK_LABEL] ?? '');
    }
  }

  #stacksToExamine(tx: ReadTx): Stack[] {
    const names = this.#stackNames;
    return names === undefined
      ? tx.list('stack')
      : [...new Set([...names].flatMap((name) => tx.byName('stack', name) ?? []))];
  }

  async #complete(stack: Stack): Promise<void> {
    const caller = this.#ports.systemCaller();
    await this.#ports.update(leaderContext(this.#ports), (tx) => {
      recordServiceChanges(tx, stack, completeRelease(tx, stack.id), caller);
    });
  }

  async #rollBack({ id, name, revision }: Stack, { failure }: Deployment): Promise<void> {
    const ports = this.#ports;
    const message = `automatic rollback of revision ${String(revision)}${failure === undefined ? '' : `: ${failure.message}`}`;
    try {
      await ports.stacks.deploy(name, { rollback: true, replaces: revision, message }, ports.systemCaller());
    } catch (error: unknown) {
      if (!isRequestError(error) || error.code === 'resource_exhausted') {
        throw error;
      }
      await ports.update(leaderContext(ports), (tx) => {
        const stack = tx.get('stack', id);
        if (stack?.revision !== revision) {
          return;
        }
        tx.update('stack', { ...stack, releases: { ...stack.releases, rollbackError: error.message } });
        tx.record({
          type: 'event',
          atMs: tx.nowMs,
          action: 'stack.rollbackFailed',
          severity: 'error',
          target: { kind: 'stack', id, name },
          message: `the automatic rollback of stack ${name} failed: ${error.message}`,
          attributes: { why: error.message },
        });
      });
    }
  }
}
