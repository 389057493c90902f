import { Controller, Inject } from '@nestjs/common';
import type { DomainView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { Clock } from '@skep/kernel';
import type { Cluster } from '@skep/model';
import { updateProxy } from '@skep/orchestrator/features/routes/proxy';
import type { Reader } from '@skep/reasons';

import { Writer } from '../../audit/writer.ts';
import { Localized } from '../../core/localized.decorator.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { isAny, toPage, type Page } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';
import { toDomainViews } from './domain-views.ts';
import { toProxyView } from './proxy-view.ts';
import { measureRoutes, toRouteUsage } from './route-usage.ts';

/** REST endpoints for domains, their traffic and the ingress proxy. Domains change with the labels of their service. */
@Controller()
export class DomainsController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  @Handles('listDomains')
  list(@Input() { query }: RequestOf<'listDomains'>, @Localized() reader: Reader): ResponseOf<'listDomains'> {
    return this.controlPlane.view((tx) => ({
      ...pageOf(
        toDomainViews(tx, { nowMs: this.clock.nowMs(), reader, usage: this.controlPlane.usage() }),
        query,
        ({ routeId }) => routeId,
      ),
      rev: tx.logIndex,
    }));
  }

  @Handles('listRouteUsage')
  usage(@Input() { query }: RequestOf<'listRouteUsage'>): ResponseOf<'listRouteUsage'> {
    return this.controlPlane.view((tx) => ({
      ...pageOf(measureRoutes(tx, this.controlPlane.usage()).map(toRouteUsage), query, ({ id }) => id),
      rev: tx.logIndex,
    }));
  }

  @Handles('getProxy')
  proxy(@Localized() reader: Reader): ResponseOf<'getProxy'> {
    return this.controlPlane.view((tx) => toProxyView(tx, reader));
  }

  @Handles('updateProxy')
  async update(
    @Input() { body }: RequestOf<'updateProxy'>,
    @From() caller: Caller,
    @Localized() reader: Reader,
  ): Promise<ResponseOf<'updateProxy'>> {
    const { rev } = await this.writer.write<Cluster>(
      caller,
      {
        action: 'proxy.update',
        target: ({ id, spec }) => ({ kind: 'cluster', id, name: spec.name }),
        detail: () => JSON.stringify(body),
      },
      (tx) => updateProxy(tx, body),
    );
    return { rev, item: this.proxy(reader) };
  }
}

function pageOf<T extends Pick<DomainView, 'domain' | 'service'>>(
  items: readonly T[],
  query: RequestOf<'listDomains'>['query'],
  idOf: (item: T) => string,
): Page<T> {
  const selected = items.filter(({ service }) =>
    isAny(query.service, (ref) => ref === service?.id || ref === service?.name),
  );
  return toPage(selected, query, (item) => ({ id: idOf(item), name: item.domain }));
}
