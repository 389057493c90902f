import { Inject, Injectable } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import { AutoscaleController } from '@skep/controlplane/autoscale';
import { SwarmError } from '@skep/kernel';
import type { AutoscaleStatus, Service } from '@skep/model';
import { hasAutoscaleLabels } from '@skep/model/autoscale-labels';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import { autoscaleReason, explainReason, type Reader } from '@skep/reasons';
import { completeState, type ReadTx } from '@skep/store';

import { Duties } from '../../core/duties.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { FindingsService } from '../../health/findings.service.ts';
import { specFacts, toPage } from '../../request/list.ts';

type View = ResponseOf<'getAutoscaler'>;

@Injectable()
export class AutoscalersService {
  readonly #loop: ControllerLoop<AutoscaleController>;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Duties) duties: Duties,
    @Inject(FindingsService) findings: FindingsService,
  ) {
    findings.addSource(() => ({ autoscalers: this.#statuses() }));
    const ports = { ...duties.ports, usage: () => controlPlane.usage() };
    this.#loop = duties.add(new ControllerLoop(ports, (term) => new AutoscaleController(ports, term)));
  }

  list(query: RequestOf<'listAutoscalers'>['query'], reader: Reader): ResponseOf<'listAutoscalers'> {
    return this.controlPlane.view((tx) => {
      const services = tx
        .list('service')
        .filter(({ spec, pendingDelete }) => pendingDelete !== true && hasAutoscaleLabels(spec));
      const page = toPage(services, query, specFacts);
      return {
        ...page,
        items: page.items.map((service) => this.#view(tx, service, reader)),
        rev: tx.logIndex,
      };
    });
  }

  get(ref: string, reader: Reader): View {
    return this.controlPlane.view((tx) => this.#view(tx, resolveService(tx, ref), reader));
  }

  /** Returns the status of every autoscaled service. It is empty on a follower. */
  #statuses(): AutoscaleStatus[] {
    return this.controlPlane.view((tx) =>
      completeState(tx)
        .list('service')
        .flatMap((service) => this.#loop.current?.statusOf(completeState(tx), service) ?? []),
    );
  }

  #view(tx: ReadTx, service: Service, reader: Reader): View {
    const controller = this.#loop.current;
    if (controller === undefined) {
      throw new SwarmError('unavailable', 'the leader changed; try again');
    }
    const status = controller.statusOf(tx, service);
    if (status === undefined) {
      throw new SwarmError(
        'not_found',
        `service ${service.spec.name} is not autoscaled; enable it with "swarm service autoscale set"`,
      );
    }
    return { ...status, message: explainReason(autoscaleReason(status), reader).headline };
  }
}
