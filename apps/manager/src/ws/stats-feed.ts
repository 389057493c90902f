import type { StatsRow, StreamClientFrame, StreamServerFrame } from '@skep/contract';
import type { ControlPlane, StreamChannel, StreamRequest } from '@skep/controlplane';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import { isFiltered, type ReadTx } from '@skep/store';

import { stateOf, type RequestScope } from '../access/request-scope.ts';
import { findNode } from '../core/lookup.ts';
import { toSwarmError } from '../request/problem.filter.ts';
import { resolveTarget } from '../request/qualify-input.ts';

/** Maximum number of subscriptions per client. */
const SUBSCRIPTIONS_MAX = 8;

type Subscribe = Extract<StreamClientFrame, { t: 'sub' }>;

/** Live samples of tasks for one client of the state stream. */
export class StatsFeed {
  readonly #controlPlane: ControlPlane;
  readonly #scope: RequestScope;
  readonly #send: (frame: StreamServerFrame) => void;
  readonly #channels = new Map<number, StreamChannel | undefined>();
  #isClosed = false;

  constructor(controlPlane: ControlPlane, scope: RequestScope, send: (frame: StreamServerFrame) => void) {
    this.#controlPlane = controlPlane;
    this.#scope = scope;
    this.#send = send;
  }

  subscribe(frame: Subscribe): void {
    this.unsubscribe(frame.id);
    if (this.#channels.size >= SUBSCRIPTIONS_MAX) {
      const message = `the limit is ${String(SUBSCRIPTIONS_MAX)} subscriptions per client`;
      this.#send({ t: 'error', id: frame.id, code: 'resource_exhausted', message });
      return;
    }
    this.#channels.set(frame.id, undefined);
    this.#open(frame).catch((error: unknown) => {
      this.#channels.delete(frame.id);
      const { code, message } = toSwarmError(error);
      this.#send({ t: 'error', id: frame.id, code, message });
    });
  }

  unsubscribe(id: number): void {
    this.#channels.get(id)?.close();
    this.#channels.delete(id);
  }

  close(): void {
    this.#isClosed = true;
    for (const id of [...this.#channels.keys()]) {
      this.unsubscribe(id);
    }
  }

  async #open(frame: Subscribe): Promise<void> {
    const channel = await this.#controlPlane.openStream(this.#request(frame));
    if (this.#isClosed || !this.#channels.has(frame.id)) {
      channel.close();
      return;
    }
    this.#channels.set(frame.id, channel);
    channel.onClose(() => this.#channels.delete(frame.id));
    channel.onItem((item) => {
      if (item.type === 'stats') {
        // A node reports the tasks of all projects.
        const stats = this.#view((tx) =>
          isFiltered(tx)
            ? item.stats.filter(({ taskId }) => tx.get('task', taskId) !== undefined)
            : item.stats,
        );
        const rows = stats.map((one): StatsRow => [
          one.taskId,
          one.cpuPercent,
          one.memoryBytes,
          one.rxBytes,
          one.txBytes,
        ]);
        this.#send({ t: 'stats', id: frame.id, ts: Date.now(), rows });
      }
    });
  }

  #view<T>(read: (tx: ReadTx) => T): T {
    return this.#controlPlane.view((tx) => read(stateOf(tx, this.#scope)));
  }

  #request({ scope, every }: Subscribe): StreamRequest {
    return this.#view((tx) => {
      const base = { kind: 'stats', everyMs: every } as const;
      if ('service' in scope) {
        return {
          ...base,
          serviceId: resolveService(
            tx,
            resolveTarget({ tx, project: this.#scope.project }, { kind: 'service', ref: scope.service }),
          ).id,
        };
      }
      if ('node' in scope) {
        return { ...base, nodeId: findNode(tx, scope.node, this.#controlPlane.nodeId).id };
      }
      return {
        ...base,
        taskIds: tx
          .list('task')
          .filter(({ status, oneOff }) => oneOff === undefined && status.state === 'running')
          .map(({ id }) => id),
      };
    });
  }
}
