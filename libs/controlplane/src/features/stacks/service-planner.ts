import type { FieldProblem, Plan, PlanAction, PlanRequest } from '@skep/contract';
import type { Service } from '@skep/model';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import { ignoredReplicasWarnings } from '@skep/orchestrator/features/autoscale/autoscale';
import { createService, scaleService, updateService } from '@skep/orchestrator/features/services/service';
import type { WriteTx } from '@skep/store';

import { dryRunWithReview, inOneStep, toBlockers } from './dry-run.ts';
import { imageWarnings, type ImageProblems } from './image-warnings.ts';
import { toPlan, toPlanAction } from './plan-builder.ts';
import { routeWarnings } from './route-warnings.ts';
import { settingWarnings } from './setting-warnings.ts';
import type { Requester, SpecMask, StackPorts } from './stack-ports.ts';
import { ignoredNetworkWarnings } from './stack-warnings.ts';

type ServiceRequest = Exclude<PlanRequest, { kind: 'stack' }>;

interface Change {
  readonly before: Service | undefined;
  readonly after: Service;
}

const NOT_COMPARED: FieldProblem = {
  path: '',
  code: 'masked',
  message: 'masked values are not compared; if they differ, the change also restarts the tasks',
};

/** Plans the creation, update or scaling of one service. */
export class ServicePlanner<C extends Requester> {
  readonly #ports: StackPorts<C>;

  constructor(ports: StackPorts<C>) {
    this.#ports = ports;
  }

  async plan(request: ServiceRequest, caller: C): Promise<Plan> {
    const baseRev = this.#ports.appliedRev();
    const mask =
      request.kind === 'service'
        ? this.#ports.view((tx) => this.#ports.authorizer.maskFor(tx, caller))
        : undefined;
    try {
      const imageProblems = await this.#prepare(request, caller);
      const { value, warnings, blockers } = await dryRunWithReview(
        this.#ports,
        caller,
        inOneStep((tx) => {
          const change = this.#change(
            tx,
            mask !== undefined && request.kind === 'service' ? masked(tx, request, mask) : request,
          );
          const action = toAction(tx, change);
          const isForecastWaiting = action.waiting !== undefined;
          const problems = this.#ports.images.volumes.problems(tx, [{ ...change, isForecastWaiting }]);
          const networks = request.kind === 'service' ? ignoredNetworkWarnings(tx, change.after.spec) : [];
          return {
            action,
            ...problems,
            warnings: [
              ...imageWarnings(imageProblems, [action]),
              ...problems.warnings,
              ...networks,
              ...(request.kind === 'service' ? settingWarnings({ services: [change.after.spec] }) : []),
              ...(request.kind === 'service' ? routeWarnings(tx, [change.after.spec]) : []),
              ...(request.kind === 'service' ? this.#ports.images.outdatedBuild(tx, change.after.spec) : []),
              ...replicaWarnings(request, change),
            ],
          };
        }),
      );
      return toPlan({
        baseRev,
        actions: [value.action],
        warnings: [...value.warnings, ...warnings, ...(mask === undefined ? [] : [NOT_COMPARED])],
        blockers: [...value.blockers, ...blockers],
      });
    } catch (error: unknown) {
      return toPlan({ baseRev, actions: [], blockers: toBlockers(error) });
    }
  }

  async #prepare(request: ServiceRequest, caller: C): Promise<ImageProblems> {
    if (request.kind === 'service') {
      return this.#ports.images.review([request.spec], caller);
    }
    const { spec } = this.#ports.view((tx) => resolveService(tx, request.service));
    await this.#ports.images.volumes.prepare([spec]);
    return new Map();
  }

  #change(tx: WriteTx, request: ServiceRequest): Change {
    if (request.kind === 'scale') {
      const before = resolveService(tx, request.service);
      return { before, after: scaleService(tx, { service: before.id, replicas: request.replicas }) };
    }
    if (request.service === undefined) {
      return {
        before: undefined,
        after: createService(tx, this.#ports.images.pinned(tx, request.spec), this.#ports),
      };
    }
    const before = resolveService(tx, request.service);
    const spec = this.#ports.images.pinned(tx, request.spec, before.spec);
    return { before, after: updateService(tx, { service: before.id, spec, origin: 'edit' }) };
  }
}

function replicaWarnings(request: ServiceRequest, { before, after }: Change): FieldProblem[] {
  const messages =
    request.kind === 'service' && before !== undefined
      ? ignoredReplicasWarnings(request.spec, before.spec, after.spec)
      : [];
  return messages.map((message) => ({ path: 'mode.replicas', code: 'autoscaled', message }));
}

/** Discards the sensitive values of a request by a caller who may not read them. */
function masked(
  tx: WriteTx,
  request: Extract<PlanRequest, { kind: 'service' }>,
  mask: SpecMask,
): typeof request {
  const current = request.service === undefined ? undefined : resolveService(tx, request.service).spec;
  return { ...request, spec: mask(request.spec, current) };
}

function toAction(tx: WriteTx, { before, after }: Change): PlanAction {
  const isSame =
    JSON.stringify(before?.spec) === JSON.stringify(after.spec) &&
    before?.hasSafeDefaults === after.hasSafeDefaults;
  const op = before === undefined ? 'create' : isSame ? 'none' : 'update';
  return toPlanAction(tx, { kind: 'service', op, id: after.id, name: after.spec.name, before, after });
}
