import type { HostNeed } from './host-need.ts';
import { needsOfMount } from './host-paths.ts';
import { needsOfPrivileges } from './host-privileges.ts';
import type { ServiceSpec } from './service.ts';

/** Returns all settings of a service that require a host permission. */
export function hostRightsOf(spec: ServiceSpec): HostNeed[] {
  const { container, networks = [] } = spec.task;
  const { mounts = [] } = container;
  return [
    ...mounts.flatMap((mount, index) => needsOfMount(mount, `task.container.mounts[${String(index)}]`, spec)),
    ...needsOfPrivileges(container),
    ...networks.flatMap(({ target }, index) =>
      needsOfNetwork(target, `task.networks[${String(index)}].target`),
    ),
  ];
}

function needsOfNetwork(target: string, path: string): HostNeed[] {
  return target === 'host'
    ? [{ right: 'host.network', what: 'uses the host network', path, opens: ['network:host'] }]
    : [];
}

/**
 * Returns the requirements that an update adds. A user who may update a service may keep the access that it already
 * has.
 */
export function addedHostRights(before: ServiceSpec | undefined, after: ServiceSpec): HostNeed[] {
  const open = new Set(before === undefined ? [] : hostRightsOf(before).flatMap(({ opens }) => opens));
  const isOpen = (one: string): boolean => open.has(one) || open.has(`${one.slice(0, one.indexOf(':'))}:*`);
  return hostRightsOf(after).filter(({ opens }) => !opens.every(isOpen));
}
