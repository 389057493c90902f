import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf, StagedUpdateView } from '@skep/contract';
import { ControllerLoop, type ControlPlane, type EventDraft } from '@skep/controlplane';
import { CanaryController } from '@skep/controlplane/canary';
import { SwarmError, defined } from '@skep/kernel';
import type { Service } from '@skep/model';
import { isReadyTask } from '@skep/model/readiness-check';
import { FULL_WEIGHT, trialReplicasOf } from '@skep/model/staged-update';
import { updateStrategyOf } from '@skep/model/update-strategy';
import type { RevisionTraffic } from '@skep/orchestrator';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import { promoteUpdate } from '@skep/orchestrator/features/canary/staged-update';
import type { ReadTx } from '@skep/store';

import { specTarget } from '../../audit/targets.ts';
import { Writer } from '../../audit/writer.ts';
import { Duties } from '../../core/duties.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { ServicesService } from './services.service.ts';

type Analysis = NonNullable<StagedUpdateView['analysis']>;

const toTraffic = ({ answered, errors, latencyP95Ms }: RevisionTraffic): Analysis['canary'] =>
  defined({ responses: answered, errors, latencyP95Ms });

/** Runs and serves canary and blue-green updates. */
@Controller()
export class StagedUpdatesController {
  readonly #loop: ControllerLoop<CanaryController>;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(ServicesService) private readonly services: ServicesService,
    @Inject(Duties) private readonly duties: Duties,
  ) {
    const ports = { ...duties.ports, proxies: () => controlPlane.proxies() };
    this.#loop = duties.add(new ControllerLoop(ports, (term) => new CanaryController(ports, term)));
  }

  @Handles('getRollout')
  get(@Input() { params }: RequestOf<'getRollout'>): ResponseOf<'getRollout'> {
    return this.controlPlane.view((tx) => ({ stage: this.#view(tx, resolveService(tx, params.service)) }));
  }

  @Handles('promoteRollout')
  async promote(
    @Input() { params, query }: RequestOf<'promoteRollout'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'promoteRollout'>> {
    const [by, target] = [caller.actor.name, specTarget('service')];
    const event = (service: Service): EventDraft => ({
      action: 'rollout.promoted',
      severity: 'info',
      target: target(service),
      message: `update promoted by ${by}`,
      attributes: { by },
    });
    const { value, rev } = await this.writer.write<{ service: Service; isFirst: boolean }>(
      caller,
      {
        action: 'service.promote',
        target: ({ service }) => target(service),
        events: ({ service, isFirst }) => (isFirst ? [event(service)] : []),
      },
      (tx) => {
        const isFirst = resolveService(tx, params.service).stagedUpdate?.promotedBy === undefined;
        return {
          service: promoteUpdate(tx, { service: params.service, by, version: query.version }),
          isFirst,
        };
      },
    );
    return { rev, item: this.services.get(value.service.id) };
  }

  #view(tx: ReadTx, service: Service): StagedUpdateView | null {
    const { id, spec, specVersion, stagedUpdate } = service;
    // The record outlasts the update while an old task is on a node that is down.
    if (
      stagedUpdate?.specVersion !== specVersion ||
      (stagedUpdate.keepUntilMs ?? Infinity) <= this.duties.ports.clock.nowMs()
    ) {
      return null;
    }
    const { firstVersion: _first, liveVersion: _live, ...stage } = stagedUpdate;
    const strategy = updateStrategyOf(spec);
    const ready = tx
      .tasksByService(id)
      .filter((task) => task.specVersion === specVersion && isReadyTask(task));
    return defined<StagedUpdateView>({
      ...stage,
      steps: [...(strategy?.steps ?? [FULL_WEIGHT])],
      testDomain: strategy?.testDomain,
      tasks: { ready: ready.length, desired: trialReplicasOf(spec, stage) },
      analysis: stage.weight > 0 && stage.weight < FULL_WEIGHT ? this.#analysis(service) : undefined,
    });
  }

  #analysis(service: Service): Analysis | undefined {
    const controller = this.#loop.current;
    if (controller === undefined) {
      throw new SwarmError('unavailable', 'the leader changed; try again');
    }
    const strategy = updateStrategyOf(service.spec);
    const { step, observedMs } = controller.trafficOf(service);
    return (
      strategy && {
        remainingMs: Math.max(0, Math.round(strategy.stepDurationMs - observedMs)),
        minRequests: strategy.minRequests,
        lastGood: toTraffic(step.live),
        canary: toTraffic(step.trial),
      }
    );
  }
}
