import { errorMessage } from '@skep/kernel';
import { isAnonymousVolumeName, isPredefinedNetwork, type NetworkSpec } from '@skep/model';

import { HELPER_LABEL, PROJECT_LABEL, containerName, isActive, type SourceNode } from '../docker/objects.ts';
import { difference, type Finding } from './findings.ts';
import { MARKER_LABEL } from './markers.ts';
import { namesUsedBy, planObjects, type ObjectContext, type ObjectKind, type ObjectPlan } from './objects.ts';
import type { SourceCopy } from './volumes.ts';
import { convertNetwork, type Workload } from './workloads.ts';

const NAMES_SHOWN = 10;

interface Moving {
  readonly workloads: readonly Workload[];
  readonly copies: readonly SourceCopy[];
}

/** Plans the networks, secrets and configs that no service uses, and reports what stays in Docker. Nothing here blocks. */
export function planLeftovers(
  moving: Moving,
  context: ObjectContext,
): { readonly objects: ObjectPlan; readonly findings: readonly Finding[] } {
  const { source } = context;
  const specs = moving.workloads.flatMap(({ services, jobs }) => [
    ...services.map(({ spec }) => spec),
    ...jobs,
  ]);
  const isUnused = (kind: ObjectKind, name = ''): boolean =>
    !specs.some((spec) => namesUsedBy(spec, kind).includes(name));
  const findings: Finding[] = [];
  const networks = source.networks
    .filter(({ Name, Ingress }) => !Ingress && !isPredefinedNetwork(Name) && isUnused('networks', Name))
    .flatMap((network): NetworkSpec[] => {
      try {
        return [convertNetwork(network, source)];
      } catch (error) {
        findings.push(difference(`the unused network ${network.Name} does not move: ${errorMessage(error)}`));
        return [];
      }
    });
  const { readable = [], unreadable = [] } = Object.groupBy(
    source.secrets.filter(({ Spec }) => isUnused('secrets', Spec.Name)),
    ({ Spec }) => (Spec.Driver?.Name || Spec.Templating?.Name ? 'unreadable' : 'readable'),
  );
  const configs = source.configs.filter(({ Spec }) => isUnused('configs', Spec.Name));
  const planned = planObjects(
    { networks, secrets: readable, configs },
    { ...context, allowed: ['existing-objects'], isShared: () => true },
  );
  return {
    objects: planned.objects,
    findings: [
      ...findings,
      ...planned.findings,
      ...unreadable.map(({ Spec }) =>
        difference(
          `the unused secret ${Spec.Name ?? ''} does not move, because it has a driver or is a template`,
        ),
      ),
      ...source.nodes.flatMap((node) => leftOn(node, moving)),
    ],
  };
}

function leftOn({ id, hostname, engine, error }: SourceNode, { copies, workloads }: Moving): Finding[] {
  if (engine === undefined) {
    return [
      difference(`the containers and volumes of Docker node ${hostname} were not checked: ${error ?? ''}`),
    ];
  }
  const ownerLabel = workloads.some(({ kind }) => kind === 'project')
    ? PROJECT_LABEL
    : 'com.docker.swarm.task.id';
  const containers = engine.containers.filter(
    (container) =>
      isActive(container) &&
      (container.Labels?.[ownerLabel] ?? container.Labels?.[HELPER_LABEL]) === undefined,
  );
  const volumes = engine.volumes.filter(
    ({ Name, Driver, Labels, Options }) =>
      Driver === 'local' &&
      (Options?.['type'] ?? Labels?.[MARKER_LABEL]) === undefined &&
      !isAnonymousVolumeName(Name) &&
      !copies.some(({ name, move }) => name === Name && move.from.id === id),
  );
  const report = (what: string, names: readonly string[]): Finding[] => {
    const more = names.length > NAMES_SHOWN ? ` and ${String(names.length - NAMES_SHOWN)} more` : '';
    return names.length === 0
      ? []
      : [
          difference(
            `these ${what} stay on ${hostname}: ${names.toSorted().slice(0, NAMES_SHOWN).join(', ')}${more}`,
          ),
        ];
  };
  return [
    ...report('other containers', containers.map(containerName)),
    ...report(
      'volumes',
      volumes.map(({ Name }) => Name),
    ),
  ];
}
