// The rules for sidecars that the Compose parser and the managers share.
import { hasAutoscaleLabels } from './autoscale-labels.ts';
import { routesOf } from './route-labels.ts';
import { isJobMode } from './service-revisions.ts';
import type { ServiceSpec } from './service.ts';
import { sidecarTargetOf } from './sidecar.ts';

interface TargetSetting {
  readonly path: string;
  readonly what: string;
  readonly isSet: (spec: ServiceSpec) => boolean;
}

const hasItems = (...lists: readonly (readonly unknown[] | undefined)[]): boolean =>
  lists.some((list = []) => list.length > 0);

/** The settings that belong to the network namespace or to the slots, and therefore to the target. */
const TARGET_SETTINGS: readonly TargetSetting[] = [
  {
    path: 'task.networks',
    what: 'networks, aliases or addresses',
    isSet: ({ task: { networks = [] } }) =>
      networks.length > 1 ||
      networks.some((each) => hasItems(each.aliases) || each.ipv4Address !== undefined),
  },
  { path: 'endpoint.ports', what: 'published ports', isSet: ({ endpoint }) => hasItems(endpoint?.ports) },
  { path: 'labels', what: 'domains', isSet: (spec) => hasItems(routesOf(spec)) },
  { path: 'labels', what: 'autoscaling settings', isSet: hasAutoscaleLabels },
  {
    path: 'task.container.dns',
    what: 'DNS settings',
    isSet: ({ task }) => hasItems(...Object.values(task.container.dns ?? {})),
  },
  { path: 'task.container.hosts', what: 'extra hosts', isSet: ({ task }) => hasItems(task.container.hosts) },
  {
    path: 'task.placement',
    what: 'placement preferences or a replica limit per node',
    isSet: ({ task: { placement } }) =>
      hasItems(placement?.preferences) || (placement?.maxReplicasPerNode ?? 0) > 0,
  },
];

/** Returns the first setting that a sidecar cannot have. */
export function sidecarProblemOf(
  spec: ServiceSpec,
  targetName: string,
): { readonly path: string; readonly message: string } | undefined {
  const subject = `a service that uses the network of ${targetName}`;
  if (spec.task.container.hooks?.preStart?.some(({ perReplica }) => perReplica !== true) === true) {
    const message = `${subject} can run pre_start steps only for each replica; set per_replica: true`;
    return { path: 'task.container.hooks.preStart', message };
  }
  const found = TARGET_SETTINGS.find(({ isSet }) => isSet(spec));
  return (
    found && { path: found.path, message: `${subject} cannot have ${found.what}; move them to ${targetName}` }
  );
}

/** Returns why a service cannot be the target of a sidecar. */
export function targetProblemOf(sidecar: ServiceSpec, target: ServiceSpec): string | undefined {
  if (sidecarTargetOf(target.task) !== undefined) {
    return 'the target is a sidecar too; name the service that has the networks';
  }
  if (target.task.networks?.some((network) => network.target === 'host') === true) {
    return 'the target is on the host network; use network_mode: host for both';
  }
  if ([sidecar, target].some(({ mode }) => isJobMode(mode))) {
    return 'a job cannot share a network namespace; use the mode replicated or global';
  }
  return sidecar.mode.type === target.mode.type
    ? undefined
    : `the target is ${target.mode.type} and the sidecar is ${sidecar.mode.type}; use the same mode for both`;
}
