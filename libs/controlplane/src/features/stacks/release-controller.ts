import type { Deployment, Stack } from '@skep/model';
import { releasedPayloads, settlePayloads } from '@skep/orchestrator/control/retained-objects';
import { completeRelease } from '@skep/orchestrator/control/stacks/stack-prune';
import { failureToRollBack, isCompletionDue } from '@skep/orchestrator/control/stacks/stack-releases';
import type { Subscription, WatchOptions, Kind } from '@skep/store';

import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';
import { recordServiceChanges } from './deploy-history.ts';
import { isRequestError } from './dry-run.ts';
import type { StackDeployer } from './stack-deployer.ts';
import type { Requester } from './stack-ports.ts';

/** The changes within this time share a pass. */
const DEBOUNCE_MS = 50;
const WATCHED: ReadonlySet<Kind> = new Set(['deployment', 'stack', 'service', 'secret', 'config']);

export interface ReleasePorts<C extends Requester> extends ChangesState, ControllerPorts {
  readonly newId: () => string;
  watch(options: WatchOptions): Subscription;
  readonly stacks: Pick<StackDeployer<C>, 'deploy'>;
  /** Returns the caller of the changes that the cluster makes automatically. */
  systemCaller(): C;
}

/**
 * Acts on the result of a release. A live revision of a stack becomes its last good one, and what only the previous
 * release needed is removed. A failed one is rolled back if its Compose file requests that.
 */
export class ReleaseController<C extends Requester> implements Controller {
  readonly #ports: ReleasePorts<C>;
  readonly #subscription: Subscription;
  #isDue = true;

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
    this.#isDue ||=
      polled.type === 'resync' ||
      polled.entries.some(({ events }) => events.some(({ kind }) => WATCHED.has(kind)));
    if (!this.#isDue) {
      return;
    }
    const { due, failed, hasPayloads } = ports.view((tx) => ({
      due: tx.list('stack').filter((stack) => isCompletionDue(tx, stack)),
      failed: tx.list('stack').flatMap((stack) => {
        const deployment = failureToRollBack(tx, stack);
        return deployment === undefined ? [] : { stack, deployment };
      }),
      hasPayloads: releasedPayloads(tx).length > 0,
    }));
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
        if (stack?.revision !== revision || stack.releases === undefined) {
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
