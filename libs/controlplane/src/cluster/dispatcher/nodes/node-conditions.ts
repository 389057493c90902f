import { isDeepStrictEqual } from 'node:util';

import { defined, errorMessage } from '@skep/kernel';
import { DATA_PATH_CONDITIONS, type Node, type NodeCondition, type ObservedCondition } from '@skep/model';
import { nodeTitle } from '@skep/orchestrator';
import type { WriteTx } from '@skep/store';

import type { AgentSession } from '../session/agent-session.ts';
import { systemContext } from './node-status.ts';
import type { NodeUpdatePorts } from './node-update-ports.ts';

/** Kinds that the leader observes. An agent can neither raise nor clear them. */
const LEADER_KINDS: ReadonlySet<string> = new Set([...DATA_PATH_CONDITIONS, 'cloned']);

/** Replaces the conditions of the kinds in scope. A condition that persists keeps its start time. Records an event per transition. */
export function replaceConditions(
  tx: WriteTx,
  node: Node,
  observed: readonly ObservedCondition[],
  isInScope: (kind: string) => boolean,
): void {
  const before = new Map((node.status.conditions ?? []).map((each) => [each.kind, each]));
  const after = new Map([...before].filter(([kind]) => !isInScope(kind)));
  for (const each of observed.filter(({ kind }) => isInScope(kind))) {
    after.set(each.kind, { ...each, sinceMs: before.get(each.kind)?.sinceMs ?? tx.nowMs });
  }
  if (isDeepStrictEqual(before, after)) {
    return;
  }
  const conditions = [...after.values()].toSorted((a, b) => (a.kind < b.kind ? -1 : 1));
  // With the version check of `update`, because the status has other writers.
  tx.update('node', {
    ...node,
    status: defined<Node['status']>({
      ...node.status,
      conditions: conditions.length === 0 ? undefined : conditions,
    }),
  });
  for (const condition of conditions.filter(({ kind }) => !before.has(kind))) {
    recordTransition(tx, node.id, condition, true);
  }
  for (const condition of [...before.values()].filter(({ kind }) => !after.has(kind))) {
    recordTransition(tx, node.id, condition, false);
  }
}

function recordTransition(
  tx: WriteTx,
  id: string,
  { kind, params = {} }: NodeCondition,
  isRaised: boolean,
): void {
  const name = nodeTitle(tx, id);
  const details = Object.entries(params).map(([key, value]) => `${key}=${value}`);
  tx.record({
    type: 'event',
    atMs: tx.nowMs,
    action: isRaised ? 'node.condition' : 'node.condition-cleared',
    severity: isRaised ? 'warning' : 'info',
    target: { kind: 'node', id, name },
    message: isRaised
      ? [`Node ${name} has the condition ${kind}`, ...details].join(', ')
      : `Node ${name} no longer has the condition ${kind}`,
    attributes: { ...params, condition: kind },
  });
}

/** Stores the conditions that agents report. Writes one report per session at a time, so the last one wins. */
export class ConditionReports {
  readonly #ports: NodeUpdatePorts;
  readonly #writes = new WeakMap<AgentSession, { next: readonly ObservedCondition[] | undefined }>();

  constructor(ports: NodeUpdatePorts) {
    this.#ports = ports;
  }

  record(session: AgentSession, observed: readonly ObservedCondition[]): void {
    const running = this.#writes.get(session);
    if (running !== undefined) {
      running.next = observed;
    } else if (observed.length > 0 || this.#hasConditions(session.nodeId)) {
      void this.#write(session, observed);
    }
  }

  #hasConditions(nodeId: string): boolean {
    return this.#ports.view((tx) => tx.get('node', nodeId)?.status.conditions !== undefined);
  }

  async #write(session: AgentSession, observed: readonly ObservedCondition[]): Promise<void> {
    const { nodeId, epoch } = session;
    this.#writes.set(session, { next: undefined });
    try {
      await this.#ports.update(systemContext(this.#ports), (tx) => {
        const node = tx.get('node', nodeId);
        if (node?.sessionEpoch === epoch) {
          replaceConditions(tx, node, observed, (kind) => !LEADER_KINDS.has(kind));
        }
      });
    } catch (error) {
      // The agent reports its conditions again in its next session.
      this.#ports.log.warn({ nodeId, err: errorMessage(error) }, 'failed to store node conditions');
      session.close('the conditions could not be committed');
    }
    const next = this.#writes.get(session)?.next;
    this.#writes.delete(session);
    if (next !== undefined) {
      this.record(session, next);
    }
  }
}
