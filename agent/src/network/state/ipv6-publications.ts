import type { PlanInput } from './plan-input.ts';
import type { LocalContainer, LocalPublication } from './state.ts';

export function publishesIpv6({ cluster, host }: PlanInput): boolean {
  return cluster?.publishIpv6 === true && host.ipv6 !== undefined;
}

/** Returns the host-mode ports of a task that name no host address. */
function wildcardPorts({ taskId, publications }: LocalContainer): LocalPublication[] {
  return taskId === undefined ? [] : publications.filter(({ hostAddress }) => hostAddress === '0.0.0.0');
}

const keyOf = ({ protocol, hostPort }: LocalPublication): string => `${protocol}/${String(hostPort)}`;

/** Returns the host-mode ports (`tcp/8080`) of all tasks that name no host address. */
export function wildcardPortKeys({ containers }: PlanInput): string[] {
  return containers.flatMap(wildcardPorts).map(keyOf);
}

/** Adds an IPv6 publication for each host-mode port that leads to a dual-stack interface. */
export function withIpv6Publications(input: PlanInput, problems: string[]): PlanInput {
  if (!publishesIpv6(input)) {
    return input;
  }
  const { heldIpv6Ports = new Set<string>() } = input.host;
  for (const key of heldIpv6Ports) {
    problems.push(
      `port ${key} is published only on IPv4, because a process of this host uses it on IPv6; stop the process or publish another port`,
    );
  }
  const containers = input.containers.map((container) => {
    const added = wildcardPorts(container).flatMap((port) => {
      const address = container.attachments.find((one) => one.address === port.address)?.ipv6?.address;
      return address === undefined || heldIpv6Ports.has(keyOf(port))
        ? []
        : [{ ...port, hostAddress: '::', address }];
    });
    return added.length === 0
      ? container
      : { ...container, publications: [...container.publications, ...added] };
  });
  return { ...input, containers };
}
