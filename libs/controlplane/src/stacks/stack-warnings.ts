import { listNames, mergeServices } from '@skep/compose';
import type { FieldProblem } from '@skep/contract';
import type { ServiceSpec } from '@skep/model';
import { hasMeshPorts, isOverlay } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';

/** Volume warnings that describe no risk to data. */
const HARMLESS: ReadonlySet<string> = new Set([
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
