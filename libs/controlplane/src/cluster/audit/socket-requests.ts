import type { AuditRecord, HistoryEntry } from '@skep/model';
import { nodeTitle } from '@skep/orchestrator';
import type { WriteTx } from '@skep/store';
import type { SocketRequest } from '@skep/wire';

import { identityOf } from '../../consensus/state/audit-identity.ts';

/** The number of recent log entries in which a repeated batch is recognized. */
const REPEAT_WINDOW = 200;
/** An entry has the leader's time. Beyond this difference, its detail also has the node's. */
const DELAY_NOTED_MS = 5000;

/** Records the requests on the local sockets of a node. The node's name comes from its certificate, not from the report. */
export function recordSocketRequests(
  tx: WriteTx,
  { nodeId, requests }: { readonly nodeId: string; readonly requests: readonly SocketRequest[] },
  historyAfter: (logIndex: number) => readonly HistoryEntry[],
): void {
  const host = nodeTitle(tx, nodeId);
  const recorded = new Set(
    historyAfter(tx.logIndex - REPEAT_WINDOW).map(
      ({ record }) => record.type === 'audit' && record.requestId,
    ),
  );
  const node = { kind: 'node', id: nodeId, name: host };
  for (const { id, atMs, action, peer, container, detail, isFailed, droppedAfter } of requests) {
    if (recorded.has(id)) {
      continue;
    }
    const via = action === 'host.request' ? 'cli' : 'docker';
    const actor: AuditRecord['actor'] = { name: `local:root@${host}`, from: host, via };
    const common = { type: 'audit', atMs: tx.nowMs, actor, requestId: id } as const;
    const time = Math.abs(tx.nowMs - atMs) > DELAY_NOTED_MS ? ` (at ${new Date(atMs).toISOString()})` : '';
    tx.record({
      ...common,
      ...identityOf(tx, { peer }),
      action,
      target: container === undefined ? node : { kind: 'container', name: container },
      outcome: isFailed === true ? 'failed' : 'ok',
      detail: detail + time,
    });
    if (droppedAfter !== undefined) {
      const dropped = `the spool was full; requests that were not recorded: ${String(droppedAfter)}`;
      tx.record({ ...common, action: 'audit.drop', target: node, outcome: 'failed', detail: dropped });
    }
  }
}
