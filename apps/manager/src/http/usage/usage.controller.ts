import { Controller, Get, Inject, Post, Query, Req, Res } from '@nestjs/common';
import { UsageReplica, decodeUsageChanges } from '@skep/controlplane/usage-history';
import type { ReadTx } from '@skep/store';
import type { Request, Response } from 'express';

import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError, encodeCbor, type Clock } from '@skep/kernel';
import type { Task } from '@skep/model';

import { nodeName, taskName } from '../../core/lookup.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { CBOR_TYPE } from '../../request/body.ts';
import { Handles, Input } from '../../request/endpoint.decorator.ts';
import {
  PAGE_MAX,
  isAny,
  matches,
  specFacts,
  toPage,
  type ListFacts,
  type ListQuery,
  type Page,
} from '../../request/list.ts';
import { contextOf } from '../../request/request-context.ts';
import { unknownRoute } from '../../request/unknown-route.ts';
import { isRunning, usageOfNode, usageOfService, usageOfTask } from './current-usage.ts';
import { UsageHistoryService } from './usage-history.service.ts';
import { USAGE_CHANGES_PATH } from './usage-leader-client.ts';
import { usageTrends } from './usage-trends.ts';

/** REST endpoints for current usage, which only the leader has, and for the usage history. */
@Controller()
export class UsageController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(UsageHistoryService) private readonly past: UsageHistoryService,
    @Inject(UsageReplica) private readonly replica: UsageReplica,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  @Handles('listNodeUsage')
  nodes(@Input() { query }: RequestOf<'listNodeUsage'>): ResponseOf<'listNodeUsage'> {
    const usage = this.controlPlane.usage();
    return this.controlPlane.view((tx) => ({
      ...toUsagePage(tx.list('node'), query, {
        facts: (node) => ({ id: node.id, name: nodeName(node), labels: node.spec.labels }),
        measure: (node) => usageOfNode(tx, usage, node),
      }),
      rev: tx.logIndex,
    }));
  }

  @Handles('listServiceUsage')
  services(@Input() { query }: RequestOf<'listServiceUsage'>): ResponseOf<'listServiceUsage'> {
    const usage = this.controlPlane.usage();
    return this.controlPlane.view((tx) => ({
      ...toUsagePage(tx.list('service'), query, {
        facts: specFacts,
        measure: (service) => usageOfService(tx, usage, service),
      }),
      rev: tx.logIndex,
    }));
  }

  @Handles('listTaskUsage')
  tasks(@Input() { query }: RequestOf<'listTaskUsage'>): ResponseOf<'listTaskUsage'> {
    const usage = this.controlPlane.usage();
    return this.controlPlane.view((tx) => ({
      ...toUsagePage(runningTasks(tx, query), query, {
        facts: (task) => ({
          id: task.id,
          name: taskName(task),
          labels: task.labels,
          sortKey: [task.serviceName, String(task.slot).padStart(7, '0')].join('\0'),
        }),
        measure: (task) => usageOfTask(tx, usage, task),
      }),
      rev: tx.logIndex,
    }));
  }

  @Handles('getUsageHistory')
  history(@Input() { query }: RequestOf<'getUsageHistory'>): Promise<ResponseOf<'getUsageHistory'>> {
    return this.past.get(query);
  }

  @Handles('getTrafficHistory')
  traffic(@Input() { query }: RequestOf<'getTrafficHistory'>): Promise<ResponseOf<'getTrafficHistory'>> {
    return this.past.traffic(query);
  }

  @Handles('listUsageTrends')
  trends(@Input() { query }: RequestOf<'listUsageTrends'>): ResponseOf<'listUsageTrends'> {
    const nowMs = this.clock.nowMs();
    return this.controlPlane.view((tx) => usageTrends(tx, this.replica.history, { ...query, nowMs }));
  }

  /** Serves a page of the history to a follower. */
  @Get(USAGE_CHANGES_PATH.slice(1))
  changes(
    @Req() request: Request,
    @Res() response: Response,
    @Query('since') since: unknown,
    @Query('after') after: unknown,
  ): void {
    this.#assertForLeader(request);
    const query = { sinceMs: Number(since) || 0, after: typeof after === 'string' ? after : '' };
    response.type(CBOR_TYPE).send(Buffer.from(encodeCbor(this.replica.page(query, this.clock.nowMs()))));
  }

  /** Accepts a backfill from a follower that has older history. */
  @Post(USAGE_CHANGES_PATH.slice(1))
  async take(@Req() request: Request, @Res() response: Response): Promise<void> {
    this.#assertForLeader(request);
    const body: unknown = request.body;
    if (!(body instanceof Uint8Array)) {
      throw new SwarmError('invalid_argument', `the body must be ${CBOR_TYPE}`);
    }
    await this.replica.backfill(decodeUsageChanges(body));
    response.status(204).end();
  }

  /** Only the leader has the newest steps. A follower that fetched from another manager would skip them for good. */
  #assertForLeader(request: Request): void {
    if (!contextOf(request).isForwarded) {
      throw unknownRoute();
    }
    if (!this.controlPlane.status().isLeader) {
      throw new SwarmError('not_leader', 'this manager is no longer the leader');
    }
  }
}

/** An unknown name or ID matches nothing, as in every list. */
function runningTasks(tx: ReadTx, { service, node }: RequestOf<'listTaskUsage'>['query']): Task[] {
  return tx.list('task').filter((task) => {
    const at = tx.get('node', task.nodeId ?? '');
    return (
      isRunning(task) &&
      isAny(service, (ref) => ref === task.serviceName || ref === task.serviceId) &&
      isAny(node, (ref) => at !== undefined && (ref === at.id || ref === nodeName(at)))
    );
  });
}

interface WithUsage {
  readonly usage?: object | undefined;
}

/** Returns a page in name order, measuring only its items, or the top items by one metric. */
function toUsagePage<T, U extends WithUsage>(
  items: readonly T[],
  query: ListQuery & { readonly sort?: string | undefined },
  by: { readonly facts: (item: T) => ListFacts; readonly measure: (item: T) => U },
): Page<U> {
  const { sort } = query;
  if (sort === undefined) {
    const page = toPage(items, query, by.facts);
    return { ...page, items: page.items.map(by.measure) };
  }
  const size = ({ usage }: U): number => {
    const value = new Map<string, unknown>(Object.entries(usage ?? {})).get(sort);
    return typeof value === 'number' ? value : -1;
  };
  return {
    items: items
      .filter((item) => matches(by.facts(item), query))
      .map(by.measure)
      .sort((a, b) => size(b) - size(a))
      .slice(0, query.limit ?? PAGE_MAX),
  };
}
