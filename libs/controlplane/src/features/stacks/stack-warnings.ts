import { listNames, mergeServices, type StackSpecs } from '@skep/compose';
import type { FieldProblem, PlanAction } from '@skep/contract';
import type { ServiceSpec } from '@skep/model';
import { hasMeshPorts, isOverlay, unknownHostAddresses } from '@skep/orchestrator';
import { objectsOfStack } from '@skep/orchestrator/features/stacks/stack';
import type { StackChange } from '@skep/orchestrator/features/stacks/stack-service';
import type { ReadTx } from '@skep/store';

/** Volume warnings that describe no risk to data. */
const HARMLESS: ReadonlySet<string> = new Set([
  'volume_conversion',
  'volume_kept',
  'volume_shared',
  'volume_stop_first',
  'volume_per_slot',
]);

const isDangerous = ({ code }: FieldProblem): boolean => code.startsWith('volume_') && !HARMLESS.has(code);

/** Merges the warnings of a Compose file and of the cluster: risks to data, changed values, then the rest. */
export function orderWarnings(
  warnings: readonly FieldProblem[],
  clusterWarnings: readonly FieldProblem[],
): FieldProblem[] {
  const grouped = groupByRemedy(clusterWarnings);
  return [...grouped.filter(isDangerous), ...warnings, ...grouped.filter((warning) => !isDangerous(warning))];
}

/** Matches the volume name in the command of a remedy. */
const VOLUME_ARGUMENT = /(?<="docker volume create )[^\s"]+/;

/** Merges messages of the form `service: fact; remedy` that have the same code and remedy. It keeps every fact. */
function groupByRemedy(warnings: readonly FieldProblem[]): FieldProblem[] {
  const parts = warnings.map((warning) => {
    const [fact = '', ...remedy] = warning.message.split('; ');
    return { warning, fact, remedy, general: remedy.map((text) => text.replace(VOLUME_ARGUMENT, 'VOLUME')) };
  });
  const groups = Map.groupBy(parts, ({ warning, general }) => [warning.code, ...general].join());
  return [...groups.values()].flatMap((all) =>
    all.slice(0, 1).map(({ warning, remedy, general }) => {
      const isSame = all.every((other) => other.remedy.join() === remedy.join());
      const facts = mergeServices(all.map(({ fact }) => fact));
      return { ...warning, message: [...facts, ...(isSame ? remedy : general)].join('; ') };
    }),
  );
}

/** A service that uses the Docker socket sees the containers of its own node only. */
export function socketWarnings(services: readonly ServiceSpec[], nodeCount: number): FieldProblem[] {
  const names = services
    .filter(
      ({ mode, task }) => !mode.type.startsWith('global') && (task.placement?.constraints ?? []).length === 0,
    )
    .filter(
      ({ task }) =>
        task.container.mounts?.some(({ source = '' }) => source.endsWith('/docker.sock')) === true,
    )
    .map(({ name }) => name);
  const message = `${listNames(names)}: docker.sock shows only the containers of the node that the task runs on; add a placement constraint, or use mode: global`;
  return nodeCount > 1 && names.length > 0
    ? [{ path: 'task.placement', code: 'docker_socket', message }]
    : [];
}

/**
 * The routing mesh and overlay networks take precedence over the networks `host` and `none`. Docker Swarm accepts such a
 * spec too, but its tasks fail to start.
 */
export function ignoredNetworkWarnings(tx: ReadTx, spec: ServiceSpec): FieldProblem[] {
  const targets = (spec.task.networks ?? []).map(({ target }) => target);
  const ignored = targets.find((target) => target === 'host' || target === 'none');
  const overlays = targets.flatMap((target) => tx.get('network', target)?.spec ?? []).filter(isOverlay);
  const causes = [
    ...(hasMeshPorts(spec) ? ['the ports in the routing mesh'] : []),
    ...overlays.map(({ name }) => `the overlay network ${name}`),
  ].join(' and ');
  if (ignored === undefined || causes === '') {
    return [];
  }
  const message = `${spec.name}: the network ${ignored} is ignored; to use it, remove ${causes}`;
  return [{ path: 'task.networks', code: 'network_ignored', message }];
}

/** A plan does not compare the data of a secret with the stored value, because that would confirm a guess. */
export function secretWarnings({ secrets }: StackSpecs, actions: readonly PlanAction[]): FieldProblem[] {
  const given = new Set(secrets.flatMap(({ name, data }) => (data === undefined ? [] : [name])));
  const names = actions
    .filter(({ kind, op, name }) => kind === 'secret' && op !== 'create' && given.has(name))
    .map(({ name }) => name);
  const message =
    names.length === 1
      ? `secret ${listNames(names)} already exists; a different value rotates it and restarts the services that use it`
      : `secrets ${listNames(names)} already exist; a different value rotates the secret and restarts the services that use it`;
  return names.slice(0, 1).map((path) => ({ path, code: 'secret_exists', message }));
}

/** A host may have addresses that it does not report, so these are warnings and not blockers. */
export function addressWarnings(tx: ReadTx, name: string): FieldProblem[] {
  return objectsOfStack(tx, name).services.flatMap(({ spec }) =>
    unknownHostAddresses(tx, spec).map((address) => ({
      path: 'endpoint.ports',
      code: 'unknown_address',
      message: `${spec.name}: ports are published on ${address}, but no node reports this address; tasks cannot start on nodes without it`,
    })),
  );
}

/** Names the running services that a failure of this release leaves without a successor. */
export function removalWarnings(
  changes: readonly StackChange[],
  actions: readonly PlanAction[],
): FieldProblem[] {
  const deferred = new Set(changes.filter(({ isDeferred }) => isDeferred === true).map(({ name }) => name));
  const names = actions
    .filter(({ op, name, tasksStopped }) => op === 'remove' && tasksStopped > 0 && !deferred.has(name))
    .map(({ name }) => name);
  const message = `${listNames(names)} will be removed before the new release is live; if the release fails, restore the stack with "swarm stack rollback"`;
  const isRelease = actions.some(({ tasksStarted, tasksRestarted }) => tasksStarted + tasksRestarted > 0);
  return names.length > 0 && isRelease ? [{ path: '', code: 'early_removal', message }] : [];
}
