import { Inject, Injectable } from '@nestjs/common';

import type { FieldProblem, Plan, PlanAction, PlanRequest } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { Service } from '@skep/model';
import { createService, resolveService, scaleService, updateService } from '@skep/orchestrator';
import type { WriteTx } from '@skep/store';

import { assertAccess } from '../../../../apps/manager/src/access/standing.ts';
import { Ids } from '../../../../apps/manager/src/core/ids.ts';
import type { Caller } from '../../../../apps/manager/src/request/request-context.ts';
import { isMaskedFor, withCurrentValues } from '../../../../apps/manager/src/masking/mask.ts';
import { toPlan, toPlanAction } from './plan-builder.ts';
import { Planner, toBlockers } from './dry-run.ts';
import { CONTROL_PLANE } from '../../../../apps/manager/src/core/tokens.ts';
import { ImagePins } from '../../../../apps/manager/src/http/services/image-pins.ts';
import { StacksService } from './stack-deployer.ts';

interface Change {
  readonly before: Service | undefined;
  readonly after: Service;
}

const NOT_COMPARED: FieldProblem = {
  path: '',
  code: 'masked',
  message: 'masked values are not compared; if they differ, the change also restarts the tasks',
};

/** Plans of single changes: what would happen, and what stands in the way. */
@Injectable()
export class PlansService {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Planner) private readonly planner: Planner,
    @Inject(StacksService) private readonly stacks: StacksService,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(ImagePins) private readonly pins: ImagePins,
  ) {}

  async plan(request: PlanRequest, caller: Caller): Promise<Plan> {
    if (request.kind === 'stack') {
      assertAccess(caller.principal, 'stack.write');
      return this.stacks.plan(request.name, request, caller);
    }
    const baseRev = this.controlPlane.appliedRev();
    const isBlind =
      request.kind === 'service' && this.controlPlane.view((tx) => isMaskedFor(tx, caller.principal.role));
    try {
      if (request.kind === 'service') {
        await this.pins.settle([request.spec], caller, 'plan');
      } else {
        const { spec } = this.controlPlane.view((tx) => resolveService(tx, request.service));
        await this.pins.volumes.prepare([spec], 'plan');
      }
      const { value, warnings, blockers } = await this.planner.rehearse(caller, (tx) => {
        const change = this.#change(tx, isBlind ? blind(tx, request) : request);
        const action = toAction(tx, change);
        const isForecastWaiting = action.waiting !== undefined;
        return { action, ...this.pins.volumes.problems(tx, [{ ...change, isForecastWaiting }]) };
      });
      return toPlan({
        baseRev,
        actions: [value.action],
        warnings: [...value.warnings, ...warnings, ...(isBlind ? [NOT_COMPARED] : [])],
        blockers: [...value.blockers, ...blockers],
      });
    } catch (error: unknown) {
      return toPlan({ baseRev, actions: [], blockers: toBlockers(error) });
    }
  }

  #change(tx: WriteTx, request: Exclude<PlanRequest, { kind: 'stack' }>): Change {
    if (request.kind === 'scale') {
      const before = resolveService(tx, request.service);
      return { before, after: scaleService(tx, { service: before.id, replicas: request.replicas }) };
    }
    if (request.service === undefined) {
      return { before: undefined, after: createService(tx, this.pins.pinned(tx, request.spec), this.ids) };
    }
    const before = resolveService(tx, request.service);
    const spec = this.pins.pinned(tx, request.spec, before.spec);
    return { before, after: updateService(tx, { service: before.id, spec }) };
  }
}

/** Discards the sensitive values of a request by a caller who may not read them. */
function blind(tx: WriteTx, request: Extract<PlanRequest, { kind: 'service' }>): typeof request {
  const current = request.service === undefined ? undefined : resolveService(tx, request.service).spec;
  return { ...request, spec: withCurrentValues(request.spec, current) };
}

function toAction(tx: WriteTx, { before, after }: Change): PlanAction {
  const isSame = JSON.stringify(before?.spec) === JSON.stringify(after.spec);
  const op = before === undefined ? 'create' : isSame ? 'none' : 'update';
  return toPlanAction(tx, { kind: 'service', op, id: after.id, name: after.spec.name, before, after });
}
