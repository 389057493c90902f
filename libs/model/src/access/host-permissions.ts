import { truncate, type HostRequirement } from '../base/host-requirement.ts';
import { privilegeRequirements } from '../containers/host-privileges.ts';
import { ALLOW_METADATA_LABEL } from '../networks/cloud-metadata.ts';
import type { ServiceSpec } from '../services/service.ts';
import { logRequirements } from './host-logging.ts';
import { mountRequirements } from './host-paths.ts';

/** Returns all settings of a service that require a host permission. */
export function hostRequirementsOf(spec: ServiceSpec): HostRequirement[] {
  const { container, networks = [] } = spec.task;
  const { mounts = [] } = container;
  return [
    ...mounts.flatMap((mount, index) =>
      mountRequirements(mount, `task.container.mounts[${String(index)}]`, spec),
    ),
    ...privilegeRequirements(container),
    ...logRequirements(spec.task.logDriver),
    ...networks.flatMap(({ target }, index) =>
      networkRequirements(target, `task.networks[${String(index)}].target`),
    ),
    ...nodePortRequirements(spec.labels?.[NODE_PORTS_LABEL]),
    ...metadataRequirements(spec.labels?.[ALLOW_METADATA_LABEL]),
  ];
}

const NODE_PORTS_LABEL = 'skep.network.node-ports';

function nodePortRequirements(text: string | undefined): HostRequirement[] {
  return (text?.match(/[^\s,]+/g) ?? []).map((ports) => ({
    right: 'host.network',
    what: `connects to port ${truncate(ports)} of the nodes`,
    path: `labels.${NODE_PORTS_LABEL}`,
    grants: [`node-port:${ports}`],
  }));
}

/** Any value but `false` needs the permission, so that no other spelling of `true` avoids it. */
function metadataRequirements(text: string = 'false'): HostRequirement[] {
  const path = `labels.${ALLOW_METADATA_LABEL}`;
  const what = "connects to the cloud's metadata service";
  return text === 'false' ? [] : [{ right: 'host.network', what, path, grants: ['network:metadata'] }];
}

function networkRequirements(target: string, path: string): HostRequirement[] {
  return target === 'host'
    ? [{ right: 'host.network', what: 'uses the host network', path, grants: ['network:host'] }]
    : [];
}

/**
 * Returns the requirements that an update adds. A user who may update a service may keep the access that it already
 * has.
 */
export function addedHostRequirements(
  before: ServiceSpec | undefined,
  after: ServiceSpec,
): HostRequirement[] {
  const granted = new Set(
    before === undefined ? [] : hostRequirementsOf(before).flatMap(({ grants }) => grants),
  );
  const isGranted = (grant: string): boolean =>
    granted.has(grant) || granted.has(`${grant.slice(0, grant.indexOf(':'))}:*`);
  return hostRequirementsOf(after).filter(({ grants }) => !grants.every(isGranted));
}
