import type { PlanAction } from '@skep/contract';
import { defined } from '@skep/kernel';
import type { AuditDetailPart, Stack } from '@skep/model';
import { objectsOfStack, type DeployStackResult } from '@skep/orchestrator/features/stacks/stack';
import type { WriteTx } from '@skep/store';

import { coded, type AuditDetail } from '../../cluster/audit/audit-detail.ts';
import { changeEvent, recordRevision, type ServiceChange } from '../../cluster/audit/service-change.ts';
import type { EventDraft } from '../../consensus/state/state-access.ts';
import { recordStackDeployment, type Origin } from '../deployments/record.ts';
import type { Requester } from './stack-ports.ts';

/** Unchanged services get no event. */
const CHANGES: Partial<Record<string, ServiceChange>> = {
  create: 'created',
  update: 'updated',
  remove: 'removed',
};

export interface Deployed {
  readonly stack: Stack;
  readonly actions: readonly PlanAction[];
}

interface Rollback {
  /** The earlier revision that a rollback deploys. */
  readonly toRevision?: number | undefined;
}

interface ObjectChange {
  readonly kind: string;
  readonly op: string;
  readonly name: string;
  readonly id?: string | undefined;
}

/** Records an event and a revision for each service that a deploy changes. */
export function recordServiceChanges(
  tx: WriteTx,
  stack: Pick<Stack, 'name' | 'revision' | 'message'> & Rollback,
  changes: readonly ObjectChange[],
  caller: Requester,
): void {
  const { services } = objectsOfStack(tx, stack.name);
  for (const { kind, op, name, id } of changes) {
    const change = kind === 'service' ? CHANGES[op] : undefined;
    if (change === undefined) {
      continue;
    }
    const service = services.find(({ spec }) => spec.name === name);
    if (change === 'removed' && service !== undefined) {
      // The removal is deferred.
      continue;
    }
    const isRollback = change === 'updated' && stack.toRevision !== undefined;
    tx.record({
      ...changeEvent(isRollback ? 'rolled back' : change, { name, id: service?.id ?? id }, caller),
      type: 'event',
      atMs: tx.nowMs,
    });
    if (service !== undefined) {
      recordRevision(
        tx,
        service,
        caller,
        stack.message ?? `stack ${stack.name} revision ${String(stack.revision)}`,
      );
    }
  }
}

/** Records the revision of the stack, and what the deploy did to each service. */
export function recordHistory(
  tx: WriteTx,
  {
    stack,
    actions,
    toRevision,
  }: Rollback & { readonly stack: Stack; readonly actions: readonly ObjectChange[] },
  caller: Requester,
): void {
  recordServiceChanges(tx, { ...stack, toRevision }, actions, caller);
  tx.record(
    defined({
      type: 'stackRevision',
      atMs: tx.nowMs,
      stackId: stack.id,
      stackName: stack.name,
      revision: stack.revision,
      source: stack.source ?? '',
      variables: stack.variables,
      deployedBy: stack.deployedBy,
      message: stack.message,
    }),
  );
}

/** Records the history and the deployment of a revision that a restore or a move has written. */
export function recordReplacedRevision(
  tx: WriteTx,
  { stack, changes }: DeployStackResult,
  origin: Pick<Origin, 'id' | 'actor' | 'trigger'>,
): void {
  const actions = changes.flatMap(({ op, ...change }) =>
    op === 'none' ? [] : { ...change, op, changes: [] },
  );
  recordHistory(tx, { stack, actions }, { actor: origin.actor, requestId: origin.id });
  recordStackDeployment(tx, { stack, actions }, { ...origin, message: stack.message });
}

export function deployEvent(
  { stack: { id, name, revision }, toRevision }: Deployed & Rollback,
  caller: Requester,
): EventDraft {
  const by = caller.actor.name;
  const event = { action: 'stack.deployed', severity: 'info', target: { kind: 'stack', id, name } } as const;
  const attributes = { by, revision: String(revision) };
  return toRevision === undefined
    ? { ...event, message: `stack ${name} revision ${String(revision)} was deployed by ${by}`, attributes }
    : {
        ...event,
        message: `stack ${name} was rolled back to revision ${String(toRevision)} by ${by}`,
        attributes: { ...attributes, rollback: 'true', toRevision: String(toRevision) },
      };
}

export function removalEvents(
  name: string,
  removed: readonly { readonly kind: string; readonly id: string; readonly name: string }[],
  caller: Requester,
): EventDraft[] {
  const by = caller.actor.name;
  return [
    ...removed
      .filter(({ kind }) => kind === 'service')
      .map((service) => changeEvent('removed', service, caller)),
    {
      action: 'stack.removed',
      severity: 'info',
      target: { kind: 'stack', name },
      message: `stack ${name} was removed by ${by}`,
      attributes: { by },
    },
  ];
}

/** The operations of a deploy and their codes in the audit log. */
const OPS: readonly [PlanAction['op'], string][] = [
  ['create', 'created'],
  ['update', 'updated'],
  ['replace', 'replaced'],
  ['remove', 'removed'],
];

export function summaryOf({ stack, actions, toRevision }: Deployed & Rollback): AuditDetail {
  const rollback = toRevision === undefined ? [] : coded('rollback', String(toRevision));
  return [...coded('revision', String(stack.revision)), ...rollback, ...changeParts(actions)];
}

export function changeParts(actions: readonly ObjectChange[]): AuditDetailPart[] {
  const parts = OPS.flatMap(([op, code]) =>
    actions.filter((action) => action.op === op).map(({ kind, name }) => ({ code, params: { kind, name } })),
  );
  return parts.length === 0 ? coded('nothing') : parts;
}
