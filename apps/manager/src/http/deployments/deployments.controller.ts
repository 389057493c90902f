import { Controller, Inject, type StreamableFile } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { serviceResult } from '@skep/controlplane/deployments';
import type { Clock } from '@skep/kernel';
import type { Deployment } from '@skep/model';
import { deploymentsOfService, resolveDeployment } from '@skep/orchestrator/core/commands/deployments';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';

import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { Handles, Input } from '../../request/endpoint.decorator.ts';
import { listResponse } from '../../request/list-response.ts';
import { toPage, type ListFacts } from '../../request/list.ts';
import { toDeploymentView } from '../../views/deployment-view.ts';

@Controller()
export class DeploymentsController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  @Handles('listDeployments')
  list(@Input() { query }: RequestOf<'listDeployments'>): Promise<StreamableFile> {
    const { service, stack, kind, state } = query;
    const page = this.controlPlane.view((tx) => {
      const all =
        service === undefined ? tx.list('deployment') : deploymentsOfService(tx, resolveService(tx, service));
      const selected = all.filter(
        (each) =>
          (stack === undefined || each.stack?.toLowerCase() === stack.toLowerCase()) &&
          (kind === undefined || each.kind === kind) &&
          (state === undefined || each.state === state),
      );
      return { ...toPage(selected, query, newestFirst), rev: tx.logIndex };
    });
    return listResponse(page, (each) => JSON.stringify(toDeploymentView(each)));
  }

  @Handles('getDeployment')
  get(@Input() { params }: RequestOf<'getDeployment'>): ResponseOf<'getDeployment'> {
    return toDeploymentView(this.controlPlane.view((tx) => resolveDeployment(tx, params.deployment)));
  }

  @Handles('getServiceResult')
  result(@Input() { params, query }: RequestOf<'getServiceResult'>): ResponseOf<'getServiceResult'> {
    const nowMs = this.clock.nowMs();
    return this.controlPlane.view((tx) =>
      serviceResult(tx, resolveService(tx, params.service), query, nowMs),
    );
  }
}

function newestFirst({ id, name, sequence }: Deployment): ListFacts {
  return { id, name, sortKey: String(Number.MAX_SAFE_INTEGER - sequence) };
}
