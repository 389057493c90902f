import type { PlanAction } from '@skep/contract';
import { defined } from '@skep/kernel';
import type { AuditDetailPart, Stack } from '@skep/model';
import { objectsOfStack } from '@skep/orchestrator/control/stacks/stack';
import type { WriteTx } from '@skep/store';

import { coded, type AuditDetail } from '../audit/audit-detail.ts';
import { changeEvent, recordRevision, type ServiceChange } from '../audit/service-change.ts';
import type { EventDraft } from '../state/state-access.ts';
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

interface ObjectChange {
  readonly kind: string;
  readonly op: string;
  readonly name: string;
  readonly id?: string | undefined;
}

/** Records an event and a revision for each service that a deploy changes. */
export function recordServiceChanges(
  tx: WriteTx,
  stack: Pick<Stack, 'name' | 'revision' | 'message'>,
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
    tx.record({
      ...changeEvent(change, { name, id: service?.id ?? id }, caller),
      type: 'event',
      atMs: tx.nowMs,
    });
    if (service !== undefined && change !== 'removed') {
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
export function recordHistory(tx: WriteTx, { stack, actions }: Deployed, caller: Requester): void {
  recordServiceChanges(tx, stack, actions, caller);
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

export function summaryOf({ stack, actions }: Deployed): AuditDetail {
  return [...coded('revision', String(stack.revision)), ...changeParts(actions)];
}

export function changeParts(actions: readonly ObjectChange[]): AuditDetailPart[] {
  const parts = OPS.flatMap(([op, code]) =>
    actions.filter((action) => action.op === op).map(({ kind, name }) => ({ code, params: { kind, name } })),
  );
  return parts.length === 0 ? coded('nothing') : parts;
}
