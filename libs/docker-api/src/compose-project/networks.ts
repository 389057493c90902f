import { defined } from '@skep/kernel';
import {
  BRIDGE_OPTION,
  STACK_LABEL,
  VXLAN_OPTION,
  isPredefinedNetwork,
  overlayOptionProblem,
  type IpamConfig,
  type NetworkSpec,
  type ServiceSpec,
} from '@skep/model';

import { orOmit } from '../body.ts';
import { COMPOSE_LABEL_PREFIX, withoutComposeLabels, type Network, type Project } from './inspect.ts';
import type { Report } from './project-service.ts';

/** The subnets of Docker's default address pools. */
const DEFAULT_POOL = /^(?:172\.(?:1[7-9]|2\d|3[01])\.0\.0\/16|192\.168\.\d+\.0\/20)$/;

/** Converts the networks that the services use to overlay networks. Only those of the project get the stack label. */
export function networksOf(
  project: Project,
  services: readonly ServiceSpec[],
  reportOn: (subject: string) => Report,
): NetworkSpec[] {
  const uses = services.flatMap(({ name, task }) => (task.networks ?? []).map((use) => ({ ...use, name })));
  const byNetwork = [...Map.groupBy(uses, ({ target }) => target)].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return byNetwork.flatMap(([name, users]): NetworkSpec[] => {
    if (isPredefinedNetwork(name)) {
      return [];
    }
    const report = reportOn(`Network ${name} (used by ${users.map((user) => user.name).join(', ')})`);
    const network = project.networks.find(({ Name }) => Name === name);
    if (network === undefined) {
      report.blocker('does not exist in Docker; run docker compose up to create it');
      return [];
    }
    reportUnsupported(network, project, report);
    const isOwned = network.Labels?.[`${COMPOSE_LABEL_PREFIX}project`] === project.name;
    const labels = Object.fromEntries(withoutComposeLabels(network.Labels));
    const hasStaticAddress = users.some(({ ipv4Address }) => ipv4Address !== undefined);
    const configs = orOmit(subnetsOf(network, hasStaticAddress));
    return [
      {
        name,
        labels: orOmit(isOwned ? { ...labels, [STACK_LABEL]: project.name } : labels),
        driver: 'overlay',
        driverOpts: optionsOf(network, report),
        internal: network.Internal,
        ipv6: orOmit(network.EnableIPv6),
        // Any container can join a bridge network.
        attachable: true,
        ipam: configs && { configs },
      },
    ];
  });
}

function reportUnsupported(network: Network, { containers }: Project, report: Report): void {
  const { Driver: driver = 'bridge', IPAM: { Driver: ipamDriver = 'default' } = {} } = network;
  if (driver !== 'bridge' && driver !== 'overlay') {
    report.blocker(
      `has the driver ${driver}, which is not supported; use published ports or network_mode: host`,
    );
  }
  if (ipamDriver !== 'default') {
    report.blocker(`has the IPAM driver ${ipamDriver}, which is not supported; use the default driver`);
  }
  if (network.EnableIPv6 === true) {
    report.difference('gets a new IPv6 subnet; update what depends on its addresses');
  }
  // Docker lists the load balancer of an overlay network as `lb-NAME`.
  const outsiders = Object.entries(network.Containers)
    .filter(([id]) => !id.startsWith('lb-') && !containers.some(({ Id }) => Id === id))
    .map(([, { Name }]) => Name);
  if (outsiders.length > 0) {
    report.difference(
      `also connects containers outside the project (${outsiders.toSorted().join(', ')}), which cannot reach it from Docker; migrate them too, or use published ports`,
    );
  }
}

/** Keeps the subnets that the user chose. Docker does not record that, so one of its default pools counts as assigned. */
function subnetsOf({ IPAM }: Network, hasStaticAddress: boolean): IpamConfig[] {
  return (IPAM?.Config ?? []).flatMap(({ Subnet = '', Gateway, IPRange, AuxiliaryAddresses }) => {
    const isCustomized = hasStaticAddress || (IPRange ?? AuxiliaryAddresses) !== undefined;
    const isAssigned = DEFAULT_POOL.test(Subnet) && Gateway !== undefined && !isCustomized;
    return isAssigned || Subnet.includes(':')
      ? []
      : [defined({ subnet: Subnet, gateway: Gateway, range: IPRange, auxAddresses: AuxiliaryAddresses })];
  });
}

/** The options of a bridge do not apply to an overlay. The ports carry over its default host address. */
function optionsOf({ Driver, Options = {} }: Network, report: Report): NetworkSpec['driverOpts'] {
  const options = Object.entries(Options);
  if (Driver === 'overlay') {
    return orOmit(Object.fromEntries(options.filter(([key]) => key !== VXLAN_OPTION)));
  }
  for (const [key, value] of Driver === 'bridge' ? options : []) {
    const isDevice = key === BRIDGE_OPTION.name || key === BRIDGE_OPTION.mtu;
    if (isDevice) {
      report.difference(`becomes an overlay without the option ${key}=${value}; update what depends on it`);
    } else if (key !== BRIDGE_OPTION.hostBinding && overlayOptionProblem(key, value) !== undefined) {
      report.blocker(`has the option ${key}=${value}, which an overlay does not support; remove the option`);
    }
  }
  return undefined;
}
