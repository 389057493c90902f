import { SwarmError, encodeCbor, sha256Hex } from '@skep/kernel';
import { isUpdateUnfinished, sidecarTargetOf, startAfterOf, type Service, type Task } from '@skep/model';
import { projectOf, servicesReferencing, type ReadTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import { requireProject } from '../../core/commands/find-project.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { isAlive, isNodeReachable } from '../../core/tasks/slot.ts';
import { precondition } from '../../storage/copies/transfer-plan.ts';
import { containersOn } from '../networks/attachment.ts';
import { belongsTo } from '../stack-restore/saved-stack.ts';
import { objectsOfStack } from '../stacks/stack-prune.ts';
import { movedData, type MovedData } from './moved-data.ts';
import { MovedStack } from './moved-stack.ts';

export interface MovePlan {
  readonly moved: MovedStack;
  readonly data: readonly MovedData[];
  /** Changes with everything but the number of replicas. */
  readonly digest: string;
}

/**
 * Plans the move of a stack from the current state. Each phase of a move plans again.
 * @throws SwarmError `not_found`, `invalid_argument`, `failed_precondition`.
 */
export function planMove(tx: ReadTx, stack: string, project: string): MovePlan {
  const { services } = objectsOfStack(tx, stack);
  if (services.length === 0) {
    throw new SwarmError(
      'not_found',
      `stack ${stack} does not exist or has no services; see "swarm stack ls"`,
    );
  }
  requireProject(tx, project);
  if (projectOf(tx, stack) === project) {
    throw invalidField('project', `stack ${stack} is already in project ${project}; choose another project`);
  }
  assertSelfContained(tx, stack, services);
  assertTasksReachable(tx, services);
  const moved = new MovedStack(tx, stack, project);
  assertNamesFree(tx, moved);
  const data = movedData(tx, moved);
  const content = [
    moved.services.map(({ spec: { mode: _mode, ...spec } }) => spec),
    moved.payloads.map(({ originalId }) => originalId),
    data.map(({ source, name }) => [source.id, name]),
  ];
  return { moved, data, digest: sha256Hex(encodeCbor(content)) };
}

export const liveTasksOf = (tx: ReadTx, services: readonly Service[]): Task[] =>
  services.flatMap(({ id }) => [...tx.tasksByService(id), ...tx.oneOffTasksOf(id)]).filter(isAlive);

/** A task that cannot be stopped could write beside its successor, and would join the new project's network. */
function assertTasksReachable(tx: ReadTx, services: readonly Service[]): void {
  for (const { nodeId, serviceName } of liveTasksOf(tx, services)) {
    if (nodeId !== undefined && !isNodeReachable(tx.get('node', nodeId))) {
      throw precondition(
        `a task of ${serviceName} may still run on ${nodeTitle(tx, nodeId)}, which is unavailable; bring the node back online, or remove it`,
      );
    }
  }
}

/** Dependencies, sidecars and networks cannot span projects. */
function assertSelfContained(tx: ReadTx, stack: string, services: readonly Service[]): void {
  const isInside = (name: string): boolean => services.some(({ spec }) => spec.name === name);
  for (const { spec } of tx.list('service').filter(({ pendingDelete }) => pendingDelete !== true)) {
    const related = [...startAfterOf(spec.labels).map(({ service }) => service), sidecarTargetOf(spec.task)];
    const other = related.find((name) => name !== undefined && isInside(name) !== isInside(spec.name));
    if (other !== undefined) {
      throw precondition(
        `service ${spec.name} depends on ${other}, and only one of them is in stack ${stack}; remove the dependency first`,
      );
    }
  }
  for (const { id, spec } of objectsOfStack(tx, stack).networks) {
    const user =
      servicesReferencing(tx, 'network', id).find((service) => !isInside(service.spec.name))?.spec.name ??
      containersOn(tx, id);
    if (user !== undefined) {
      throw precondition(
        `${user} also uses network ${spec.name}, which would move with the stack; disconnect it first`,
      );
    }
  }
}

/** The secrets and configs of the new stack may exist, because the move creates them first. */
function assertNamesFree(tx: ReadTx, { target, to, services, networks, payloads }: MovedStack): void {
  const names = [
    ['stack', target] as const,
    ...[...objectsOfStack(tx, target).services, ...services].map(
      ({ spec }) => ['service', spec.name] as const,
    ),
    ...networks.map(({ spec }) => ['network', spec.name] as const),
  ];
  const taken =
    names.find(([kind, name]) => tx.byName(kind, name) !== undefined) ??
    payloads
      .map(({ kind, spec }) => [kind, spec.name] as const)
      .find(([kind, name]) => {
        const existing = tx.byName(kind, name);
        return existing !== undefined && !belongsTo(target, existing.spec);
      });
  if (taken !== undefined) {
    throw precondition(
      `project ${to} already has the ${taken.join(' ')}; remove it, or choose another project`,
    );
  }
}

/** @throws SwarmError `failed_precondition` during a release, because the moved services have no rollback target. */
export function assertReleased(tx: ReadTx, stack: string): void {
  const updating = objectsOfStack(tx, stack).services.find(
    (service) => service.lastGood !== undefined || isUpdateUnfinished(service),
  );
  if (updating !== undefined || tx.byName('stack', stack)?.incompleteDeploy !== undefined) {
    throw precondition(
      `an update of ${updating?.spec.name ?? `stack ${stack}`} is unfinished; wait for it, or roll it back`,
    );
  }
}
