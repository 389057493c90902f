import { SwarmError, isDeepEqual } from '@skep/kernel';
import { STACK_LABEL, sidecarTargetOf, type Service, type ServiceSpec } from '@skep/model';
import { sidecarProblemOf, targetProblemOf } from '@skep/model/sidecar-rules';
import type { ReadTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import { resolveService } from '../../core/commands/resolve.ts';
import { targetServiceOf } from '../../core/tasks/sidecars.ts';
import { dependencyIdsOf } from '../dependencies/reconcile-stopped.ts';

const SIDECARS_MAX = 32;

/** Validates what does not depend on other services. Like the mode, the target determines the slots and cannot change. */
export function assertSidecarSpec(tx: ReadTx, spec: ServiceSpec, stored: Service | undefined): void {
  const name = sidecarTargetOf(spec.task);
  const before = stored === undefined ? name : sidecarTargetOf(stored.spec.task);
  if (name !== before) {
    throw invalidField(
      'task.networks',
      `an existing service cannot ${before === undefined ? 'join' : 'leave'} the network of service ${before ?? name ?? ''}; run "swarm service rm ${spec.name}", which keeps its named volumes, and deploy again`,
    );
  }
  if (name !== undefined) {
    const problem = sidecarProblemOf(spec, name);
    if (problem !== undefined) {
      throw invalidField(problem.path, problem.message);
    }
  }
}

/** Validates a written service against its target and its sidecars. A stack deploy calls it after its last service. */
export function assertSidecarRelations(tx: ReadTx, service: Service): void {
  for (const sidecar of [service, ...tx.sidecarsOf(service.spec.name)]) {
    const name = sidecarTargetOf(sidecar.spec.task);
    const problem = name === undefined ? undefined : relationProblemOf(tx, sidecar);
    if (problem !== undefined) {
      throw invalidField(
        'task.networks',
        `${sidecar.spec.name} cannot use the network of ${name ?? ''}: ${problem}`,
      );
    }
  }
}

function relationProblemOf(tx: ReadTx, { id, spec }: Service): string | undefined {
  const target = targetServiceOf(tx, spec);
  if (target === undefined) {
    return 'that service does not exist; create it first';
  }
  if (target.spec.labels?.[STACK_LABEL] !== spec.labels?.[STACK_LABEL]) {
    return 'they are not in the same stack; define both in one Compose file';
  }
  if (tx.sidecarsOf(target.spec.name).length > SIDECARS_MAX) {
    return `a service can have at most ${String(SIDECARS_MAX)} sidecars`;
  }
  const cycle = 'the target must start first, but it depends on the sidecar; remove that dependency';
  return targetProblemOf(spec, target.spec) ?? (dependencyIdsOf(tx, target).has(id) ? cycle : undefined);
}

/** Rejects a request for a replica count that a sidecar would not keep. */
export function assertSidecarNotScaled(tx: ReadTx, spec: ServiceSpec, stored: ServiceSpec): void {
  const target = targetServiceOf(tx, spec)?.spec;
  if (target !== undefined && ![stored, target].some(({ mode }) => isDeepEqual(mode, spec.mode))) {
    throw invalidField(
      'mode.replicas',
      `${spec.name} has one task for each task of ${target.name}; scale ${target.name} instead`,
    );
  }
}

/** @throws SwarmError `failed_precondition` if the removal of a service would stop its sidecars. */
export function assertNoSidecars(tx: ReadTx, ref: string): void {
  const { name } = resolveService(tx, ref).spec;
  const names = tx.sidecarsOf(name).map(({ spec }) => spec.name);
  if (names.length > 0) {
    throw new SwarmError(
      'failed_precondition',
      `the network of service ${name} is in use by ${names.sort().join(', ')}; remove the sidecars first`,
    );
  }
}
