import { defined, isDeepEqual } from '@skep/kernel';
import {
  currentReleaseOf,
  type Config,
  type Network,
  type Secret,
  type Service,
  type Stack,
} from '@skep/model';
import { servicesReferencing, type ReadTx, type WriteTx } from '@skep/store';

import { liveTasksUsing, originalNameOf } from '../../core/commands/payload-versions.ts';
import { isHeldJob } from '../../core/revisions/revisions.ts';
import { removeNetwork } from '../networks/network.ts';
import { removePayload } from '../payloads/payload.ts';
import { isRetained } from '../references/retained-objects.ts';
import { promoteJob } from '../releases/released-revision.ts';
import { observedRelease, settledReleases } from '../releases/stack-releases.ts';
import { removeService } from '../services/service.ts';
import type { StackChange } from './stack-service.ts';

export function objectsOfStack(
  tx: ReadTx,
  name: string,
): { services: Service[]; networks: Network[]; secrets: Secret[]; configs: Config[] } {
  const isLive = ({ pendingDelete }: Service | Network | Secret | Config): boolean => pendingDelete !== true;
  return {
    services: tx.find('service', 'stack', name).filter(isLive),
    networks: tx.find('network', 'stack', name).filter(isLive),
    secrets: tx.find('secret', 'stack', name).filter(isLive),
    configs: tx.find('config', 'stack', name).filter(isLive),
  };
}

/**
 * Removes the stack's objects that are not in `keptIds`. Keeps those that a rollback needs, unless
 * `isRemoval`.
 */
export function* prune(
  tx: WriteTx,
  name: string,
  keptIds: ReadonlySet<string>,
  isRemoval = false,
): Generator<StackChange> {
  const owned = objectsOfStack(tx, name);
  function* remove(
    kind: StackChange['kind'],
    objects: readonly (Service | Network | Secret | Config)[],
  ): Generator<StackChange> {
    for (const object of objects) {
      if (!keptIds.has(object.id)) {
        REMOVERS[kind](tx, object.id);
        yield { kind, op: 'remove', id: object.id, name: object.spec.name };
      }
    }
  }
  yield* remove('service', owned.services);
  const isRemovable =
    (kind: 'secret' | 'config') =>
    (payload: Secret | Config): boolean => {
      if (isRemoval || keptIds.has(payload.id)) {
        return true;
      }
      const isInUse = servicesReferencing(tx, kind, payload.id).length > 0;
      // Removing a current version that is in use fails below, with an error that names the service.
      return isInUse
        ? originalNameOf(payload) === undefined
        : !isRetained(tx, payload.id) && liveTasksUsing(tx, kind, payload.id).length === 0;
    };
  yield* remove('secret', owned.secrets.filter(isRemovable('secret')));
  yield* remove('config', owned.configs.filter(isRemovable('config')));
  yield* remove(
    'network',
    owned.networks.filter(({ id }) => isRemoval || !isRetained(tx, id)),
  );
}

const REMOVERS: Readonly<Record<StackChange['kind'], (tx: WriteTx, id: string) => unknown>> = {
  service: removeService,
  secret: (tx: WriteTx, ref: string) => removePayload(tx, 'secret', ref),
  config: (tx: WriteTx, ref: string) => removePayload(tx, 'config', ref),
  network: removeNetwork,
};

/** A removal also writes the service's webhook and credentials, and all must fit into one Raft entry. */
const REMOVALS_MAX = 16;

const PROMOTIONS_MAX = 100;

const isGoodAndComplete = (stack: Stack): boolean =>
  currentReleaseOf(stack).state === 'good' && stack.incompleteDeploy === undefined;

/** Whether the stored state of the current release is outdated, or a good release has yet to take full effect. */
export function isSettlementDue(tx: ReadTx, stack: Stack): boolean {
  const { name, revision, releases } = stack;
  const { services } = objectsOfStack(tx, name);
  const isUnfinished =
    releases.good[0]?.revision !== revision || releases.deferredIds !== undefined || services.some(isHeldJob);
  return (
    !isDeepEqual(observedRelease(tx, stack), currentReleaseOf(stack)) ||
    (isGoodAndComplete(stack) && isUnfinished)
  );
}

/** Stores the state of the current release, and promotes the next scheduled jobs of a good one. Returns the stack. */
export function settleRelease(tx: WriteTx, stack: Stack): Stack {
  const releases = settledReleases(tx, stack);
  const settled = isDeepEqual(releases, stack.releases)
    ? stack
    : tx.update('stack', { ...stack, releases, deployedAtMs: stack.deployedAtMs ?? stack.updatedAtMs });
  if (isGoodAndComplete(settled)) {
    const jobs = objectsOfStack(tx, stack.name).services.filter(isHeldJob);
    jobs.slice(0, PROMOTIONS_MAX).forEach((job) => promoteJob(tx, job));
  }
  return settled;
}

/** Settles the current release, and removes the next services that a good one dropped. Call it while {@link isSettlementDue}. */
export function completeRelease(tx: WriteTx, stackId: string): StackChange[] {
  const stored = tx.get('stack', stackId);
  const stack = stored !== undefined && isSettlementDue(tx, stored) ? settleRelease(tx, stored) : undefined;
  const deferredIds = stack?.releases.deferredIds;
  if (stack === undefined || deferredIds === undefined || !isGoodAndComplete(stack)) {
    return [];
  }
  const services = objectsOfStack(tx, stack.name).services.filter(({ id }) => deferredIds.includes(id));
  const rest = services.slice(REMOVALS_MAX).map(({ id }) => id);
  tx.update('stack', {
    ...stack,
    releases: defined({ ...stack.releases, deferredIds: rest.length === 0 ? undefined : rest }),
  });
  return services.slice(0, REMOVALS_MAX).map(({ id }) => removalOf(removeService(tx, id)));
}

export const removalOf = ({ id, spec }: Service): StackChange => ({
  kind: 'service',
  op: 'remove',
  id,
  name: spec.name,
});
