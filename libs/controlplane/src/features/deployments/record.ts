import type { PlanAction } from '@skep/contract';
import { defined } from '@skep/kernel';
import {
  FILE_DIGEST_LABEL,
  STACK_LABEL,
  canonicalSpec,
  isUpdateUnfinished,
  startAfterOf,
  type Actor,
  type Deployment,
  type PendingService,
  type Service,
  type Stack,
} from '@skep/model';
import { deploymentsOf } from '@skep/orchestrator/core/commands/deployments';
import type { NewObject, WriteTx } from '@skep/store';

import { significantChanges } from '../../cluster/audit/diff.ts';
import { revisionOf } from '../../cluster/audit/revision.ts';
import { storedChanges, truncate, type RawChange } from './changes.ts';
import { hasFallback } from './revision-proof.ts';
import { releaseDigest } from './service-outcome.ts';

/** Why a deployment starts, and the ID that it gets. */
export interface Origin extends Pick<Deployment, 'id' | 'trigger' | 'commit' | 'message'> {
  readonly actor: Actor;
}

type Content = Pick<Deployment, 'kind' | 'name'> & Partial<Deployment>;

/** Stores a deployment as the newest of its stack or service. Returns its ID. */
export function putDeployment(tx: WriteTx, { actor, ...origin }: Origin, content: Content): string {
  const { id, commit, message } = origin;
  const existing = tx.get('deployment', id);
  const count = content.pending?.length ?? 0;
  const deployment = defined<NewObject<Deployment>>({
    ...origin,
    commit: commit && { ...commit, subject: truncate(commit.subject) },
    message: message === undefined ? undefined : truncate(message),
    by: actor.name,
    via: actor.via,
    sequence: Math.max(tx.logIndex, deploymentsOf(tx, content)[0]?.sequence ?? 0) + 1,
    state: 'inProgress',
    counts: count === 0 ? {} : { inProgress: count },
    phases: (existing?.phases ?? []).map((phase) => ({ endedAtMs: tx.nowMs, ...phase, state: 'complete' })),
    changes: [],
    log: [],
    ...content,
  });
  if (existing === undefined) {
    tx.create('deployment', deployment);
  } else {
    const { version, createdAtMs, updatedAtMs } = existing;
    tx.update('deployment', { ...deployment, version, createdAtMs, updatedAtMs });
  }
  return id;
}

function pendingOf(service: Service): PendingService {
  const { id, specVersion, preStart } = service;
  const hasMigrated = preStart?.state === 'succeeded' || undefined;
  const hasRollout = isUpdateUnfinished(service) || undefined;
  return defined({ id, specVersion, digest: releaseDigest(service), hasMigrated, hasRollout });
}

/** Records the change of one service. Scaling is not a deployment, and neither is an update that changes nothing. */
export function recordServiceDeployment(
  tx: WriteTx,
  { before, after }: { readonly before: Service | undefined; readonly after: Service },
  origin: Origin,
): string | undefined {
  const { id, spec, specVersion } = after;
  const fields =
    before === undefined
      ? imageField(after)
      : significantChanges(canonicalSpec(before.spec), canonicalSpec(spec), after).filter(
          ({ path }) => path !== `labels.${FILE_DIGEST_LABEL}`,
        );
  if (before?.specVersion === specVersion && fields.every(({ path }) => path.startsWith('mode.'))) {
    return undefined;
  }
  const common = {
    kind: 'service',
    name: spec.name,
    revision: revisionOf(after, tx.logIndex) ?? specVersion,
  } as const;
  const op = before === undefined ? 'create' : 'update';
  return putDeployment(tx, origin, {
    ...common,
    ...storedChanges([{ ...common, op, fields, serviceId: id, state: 'inProgress' }]),
    targetId: id,
    stack: spec.labels?.[STACK_LABEL],
    pending: [pendingOf(after)],
  });
}

function imageField({ spec }: Service): RawChange['fields'] {
  return [{ path: 'task.container.image', after: spec.task.container.image }];
}

export interface StackRelease {
  readonly stack: Stack;
  readonly actions: readonly Pick<PlanAction, 'kind' | 'op' | 'name' | 'changes'>[];
  /** The services that earlier entries of this deploy have stored. They may have rolled back since. */
  readonly batched?: ReadonlyMap<string, { readonly specVersion: number }> | undefined;
  /** An interrupted deploy may have changed any service. */
  readonly isResumed?: boolean | undefined;
}

/**
 * Records a revision of a stack. Its result depends on the services that it changes, and on those that are not live
 * yet: a commit that changes nothing must not turn a failed release into a live one.
 */
export function recordStackDeployment(
  tx: WriteTx,
  release: StackRelease,
  origin: Origin,
): string | undefined {
  const { stack, actions, batched, isResumed } = release;
  const { id: targetId, name, revision } = stack;
  const previous = deploymentsOf(tx, { kind: 'stack', name }).find((each) => each.revision === revision - 1);
  const unfinished = new Set(previous?.pending?.map(({ id }) => id));
  const isUnproved = (service: Service): boolean =>
    previous === undefined || isResumed === true || unfinished.has(service.id) || hasFallback(service);
  const objects = actions.map((action) => ({
    action,
    service:
      action.kind === 'service' && action.op !== 'remove' ? tx.byName('service', action.name) : undefined,
  }));
  const migrations = new Set(
    objects
      .flatMap(({ service }) => startAfterOf(service?.spec.labels))
      .flatMap(({ service, condition }) => (condition === 'completed' ? service : [])),
  );
  const included = [
    ...objects.filter(({ action }) => action.op !== 'keep'),
    ...objects.filter(
      ({ action, service }) => action.op === 'keep' && service !== undefined && isUnproved(service),
    ),
  ];
  const pending = included.flatMap(({ service }) => {
    if (service === undefined) {
      return [];
    }
    const { specVersion } = batched?.get(service.id) ?? service;
    const isMigration = migrations.has(service.spec.name) || undefined;
    return defined<PendingService>({ ...pendingOf(service), specVersion, isMigration });
  });
  const changes = storedChanges(included.map(({ action, service }) => changeOf(tx, action, service)));
  return putDeployment(tx, origin, {
    kind: 'stack',
    name,
    stack: name,
    targetId,
    revision,
    pending,
    ...changes,
  });
}

function changeOf(
  tx: WriteTx,
  { kind, op, name, changes }: StackRelease['actions'][number],
  service: Service | undefined,
): RawChange {
  if (service === undefined) {
    return { kind, op, name, fields: changes };
  }
  return {
    kind,
    op,
    name,
    fields: op === 'create' ? imageField(service) : changes,
    serviceId: service.id,
    revision: op === 'keep' ? service.specVersion : revisionOf(service, tx.logIndex),
    state: 'inProgress',
  };
}
