import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import { fieldChanges, summarize } from '@skep/controlplane/audit';
import { RebalanceController } from '@skep/controlplane/rebalance';
import { defined } from '@skep/kernel';
import type { RebalanceRun, RebalanceSettings } from '@skep/model/rebalance';
import { blockingFailures, rebalanceStateOf, recentStarts } from '@skep/orchestrator';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import {
  cancelRebalance,
  previewRebalance,
  startRebalance,
  updateRebalanceSettings,
} from '@skep/orchestrator/features/rebalance/rebalance';
import { canSee, completeState, isFiltered, type ReadTx } from '@skep/store';

import { Writer } from '../../audit/writer.ts';
import { Duties } from '../../core/duties.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';

const targetOf = ({ id }: RebalanceRun) => ({ kind: 'rebalance', id });

/** A rebalance covers all projects, but a caller can name only the services that they see. */
function visibleServiceIds(tx: ReadTx, refs: string[] | undefined): string[] | undefined {
  return isFiltered(tx) ? refs?.map((ref) => resolveService(tx, ref).id) : refs;
}

@Controller()
export class RebalanceApiController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Duties) private readonly duties: Duties,
  ) {
    const { ports } = duties;
    duties.add(new ControllerLoop(ports, (term) => new RebalanceController(ports, term)));
  }

  @Handles('getRebalance')
  get(): ResponseOf<'getRebalance'> {
    const nowMs = this.duties.ports.clock.nowMs();
    return this.controlPlane.view((tx) => {
      const state = rebalanceStateOf(tx);
      return defined({
        settings: state.settings,
        run: state.run,
        recentMoves: recentStarts(state, nowMs).length,
        suspendedServices: blockingFailures(tx, state, nowMs).flatMap(
          ({ serviceId }) => tx.get('service', serviceId)?.spec.name ?? [],
        ),
      });
    });
  }

  @Handles('planRebalance')
  plan(@Input() { body }: RequestOf<'planRebalance'>): ResponseOf<'planRebalance'> {
    return this.controlPlane.view((tx) => {
      const plan = previewRebalance(completeState(tx), visibleServiceIds(tx, body.services));
      const isVisible = ({ service }: { readonly service: string }): boolean => canSee(tx, service);
      return { ...plan, moves: plan.moves.filter(isVisible), staying: plan.staying.filter(isVisible) };
    });
  }

  @Handles('startRebalance')
  async start(
    @Input() { body }: RequestOf<'startRebalance'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'startRebalance'>> {
    const services = this.controlPlane.view((tx) => visibleServiceIds(tx, body.services));
    const { rev, value } = await this.writer.write<RebalanceRun>(
      caller,
      {
        action: 'rebalance.start',
        target: targetOf,
        detail: ({ moves }) => `moves: ${String(moves.length)}`,
      },
      (tx) => startRebalance(tx, defined({ ...body, services }), this.duties.ports),
    );
    return { rev, item: this.#visible(value) };
  }

  @Handles('cancelRebalance')
  async cancel(@From() caller: Caller): Promise<ResponseOf<'cancelRebalance'>> {
    const audit = { action: 'rebalance.cancel', target: targetOf };
    const { rev, value } = await this.writer.write<RebalanceRun>(caller, audit, cancelRebalance);
    return { rev, item: this.#visible(value) };
  }

  #visible(run: RebalanceRun): RebalanceRun {
    return this.controlPlane.view((tx) => ({
      ...run,
      moves: run.moves.filter(({ service }) => canSee(tx, service)),
    }));
  }

  @Handles('patchRebalanceSettings')
  async patchSettings(
    @Input() { body }: RequestOf<'patchRebalanceSettings'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'patchRebalanceSettings'>> {
    const before = this.controlPlane.view(rebalanceStateOf).settings;
    const { rev, value } = await this.writer.write<RebalanceSettings>(
      caller,
      {
        action: 'rebalanceSettings.update',
        target: () => ({ kind: 'cluster' }),
        detail: (settings) => summarize(fieldChanges(before, settings)),
      },
      (tx) => updateRebalanceSettings(tx, body),
    );
    return { rev, item: value };
  }
}
