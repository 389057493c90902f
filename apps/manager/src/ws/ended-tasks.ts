import { Inject, Injectable } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import { type ControlPlane } from '@skep/controlplane';
import { defined } from '@skep/kernel';
import { STACK_LABEL, isLogReadable, isTerminalState, logSettingsOf, type Task } from '@skep/model';
import type { ReadTx } from '@skep/store';
import { newestFirst, selectsService, type RetainedLogsFilter } from '@skep/wire';

import { findNode } from '../core/lookup.ts';
import { CONTROL_PLANE } from '../core/tokens.ts';
import { nodeNameOf } from './log-sources.ts';
import { findVisibleLogs } from './visible-logs.ts';

type Listing = ResponseOf<'listEndedTasks'>;
type HistoryTask = Omit<Listing['items'][number], 'node'>;

const LIMIT_DEFAULT = 100;

/** Lists the ended tasks that have logs: those in the task history, and those whose logs the nodes retain. */
@Injectable()
export class EndedTasks {
  constructor(@Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane) {}

  /** @throws SwarmError `not_found` for an unknown node. Other unknown names match nothing. */
  async list(query: RequestOf<'listEndedTasks'>['query']): Promise<Listing> {
    const { service: services = [], stack: stacks = [], task: tasks = [], node: nodes = [] } = query;
    const { sinceMs, untilMs, limit = LIMIT_DEFAULT } = query;
    const isFiltered = services.length + stacks.length + tasks.length + nodes.length > 0;
    const select = isFiltered ? { services, stacks, tasks } : undefined;
    const filter = defined<RetainedLogsFilter>({ select, sinceMs, untilMs, limit });
    const nodeIds = this.controlPlane.view((tx) =>
      nodes.map((ref) => findNode(tx, ref, this.controlPlane.nodeId).id),
    );
    // Read before the search, so that a task that leaves the history in between is not missed.
    const history = this.controlPlane.view((tx) => historyOf(tx, filter, nodeIds));
    const found = await findVisibleLogs(this.controlPlane, { filter, nodeIds });
    return this.controlPlane.view((tx) => {
      const { periodMs } = logSettingsOf(tx.cluster()).retention;
      const retained = found.tasks.map(({ taskId: id, stack: _stack, version: _version, ...task }) => ({
        ...task,
        id,
        expiresAtMs: task.endedAtMs + periodMs,
      }));
      const retainedIds = new Set(retained.map(({ id }) => id));
      const others = history.filter(({ id }) => !retainedIds.has(id));
      return {
        items: [...retained, ...others]
          .sort(newestFirst)
          .slice(0, limit)
          .map((task) => ({ ...task, node: nodeNameOf(tx, task.nodeId) })),
        total: found.total + others.length,
        missing: found.missing.map(({ nodeId, code, reason }) => ({
          nodeId,
          node: nodeNameOf(tx, nodeId),
          code,
          reason,
        })),
      };
    });
  }
}

function historyOf(
  tx: ReadTx,
  { select, sinceMs = 0, untilMs = Infinity }: RetainedLogsFilter,
  nodeIds: readonly string[],
): HistoryTask[] {
  const isSelected = ({ id, nodeId = '', serviceId, serviceName: service, spec }: Task): boolean =>
    selectsService(select, defined({ serviceId, service, stack: spec.container.labels?.[STACK_LABEL] })) ||
    nodeIds.includes(nodeId) ||
    select?.tasks.some((prefix) => id.startsWith(prefix)) === true;
  return tx
    .list('task')
    .filter((task) => hasEndedWithLogs(task) && isSelected(task))
    .map(({ id, serviceId, serviceName: service, slot, nodeId = '', startedAtMs, endedAtMs, status }) =>
      defined<HistoryTask>({
        id,
        serviceId,
        service,
        slot,
        nodeId,
        startedAtMs,
        endedAtMs: endedAtMs ?? status.atMs,
        exitCode: status.container?.exitCode,
      }),
    )
    .filter(({ startedAtMs, endedAtMs }) => endedAtMs >= sinceMs && (startedAtMs ?? endedAtMs) <= untilMs);
}

function hasEndedWithLogs({ status, startedAtMs, spec }: Task): boolean {
  const hasRun = startedAtMs !== undefined || status.container?.exitCode !== undefined;
  const { name: driver, options } = spec.logDriver ?? {};
  return isTerminalState(status.state) && hasRun && isLogReadable({ driver, options });
}
