import { isDeepEqual } from '@skep/kernel';
import { BRIDGE_OPTION, Protocol, isLoopback, specificAddress, type PortConfig } from '@skep/model';

import type { Container, Network } from './inspect.ts';
import type { ProjectService } from './project-service.ts';

/** A requested binding of a container port such as `80/tcp`. */
interface Binding {
  readonly port: string;
  readonly hostIp: string | undefined;
  /** A number, a range, or empty for a random port. */
  readonly hostPort: string;
}

/** Converts published ports to host mode, which preserves client addresses as Docker does. */
export function portsOf(service: ProjectService, networks: readonly Network[]): PortConfig[] {
  const { container, report } = service;
  const attached = networks.filter(({ Name }) => Object.hasOwn(container.NetworkSettings.Networks, Name));
  const bindings = bindingsOf(container, attached);
  const isInternal = attached.length > 0 && attached.every(({ Internal }) => Internal === true);
  if (bindings.length > 0 && (isInternal || /^(?:host|none)$/.test(container.HostConfig.NetworkMode ?? ''))) {
    report.difference(
      'lists ports that Docker does not publish on its networks, so they are omitted; attach it to a regular network to publish them',
    );
    return [];
  }
  const ports = bindings.map((binding) => portOf(binding, service));
  return ports.filter((port, index) => ports.findIndex((other) => isDeepEqual(other, port)) === index);
}

/** A binding without an address uses the default of the network or of the daemon, which may be a private address. */
function bindingsOf(container: Container, attached: readonly Network[]): Binding[] {
  const { PortBindings = {}, PublishAllPorts = false } = container.HostConfig;
  const exposed = Object.keys(PublishAllPorts ? (container.Config.ExposedPorts ?? {}) : {});
  const networkDefault = attached.map(({ Options }) => Options?.[BRIDGE_OPTION.hostBinding]).find(Boolean);
  return [...new Set([...Object.keys(PortBindings), ...exposed])].flatMap((port) => {
    const requested = PortBindings[port] ?? [];
    const active = container.NetworkSettings.Ports?.[port] ?? [];
    const explicit = new Set(requested.map(({ HostIp }) => HostIp));
    const defaultIp = active.find(({ HostIp }) => !explicit.has(HostIp) && HostIp !== '::')?.HostIp;
    return (requested.length === 0 && exposed.includes(port) ? [{}] : requested).map(
      ({ HostIp = defaultIp ?? networkDefault, HostPort = '' }: (typeof requested)[number]) => ({
        port,
        hostIp: HostIp,
        hostPort: HostPort === '0' ? '' : HostPort,
      }),
    );
  });
}

function portOf(binding: Binding, service: ProjectService): PortConfig {
  const [target, protocol] = binding.port.split('/');
  const hostIp = specificAddress(binding.hostIp);
  if (hostIp !== undefined && !isLoopback(hostIp)) {
    service.report.difference(
      `publishes ports on ${hostIp}; change the address if its node does not have it`,
    );
  }
  return {
    protocol: Protocol.safeParse(protocol).data ?? 'tcp',
    targetPort: Number(target),
    publishedPort: publishedPortOf(binding, service),
    publishMode: 'host',
    hostIp,
  };
}

/** Of a range, the service keeps the port that Docker chose. */
function publishedPortOf(
  { port, hostPort }: Binding,
  { container, running, report }: ProjectService,
): number | undefined {
  if (hostPort === '') {
    report.difference(
      `publishes port ${port} on a random port, which will change; set a port to keep it fixed`,
    );
    return undefined;
  }
  const [first = 0, last = first] = hostPort.split('-').map(Number);
  if (first === last) {
    return first;
  }
  const active = (container.NetworkSettings.Ports?.[port] ?? []).map(({ HostPort }) => Number(HostPort));
  const chosen = active.find((number) => number >= first && number <= last) ?? first;
  if (running.length > 1) {
    report.blocker(
      `publishes port ${port} of each replica on another port of ${hostPort}, but a service has one port for all replicas; scale it to 1, or use a random port`,
    );
  } else {
    report.difference(
      `publishes port ${port} on a free port of ${hostPort}, and will always use ${String(chosen)}; publish it in ingress mode before you scale it`,
    );
  }
  return chosen;
}
