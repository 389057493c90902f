import { specificAddress, type PortConfig, type Task } from '@skep/model';

import type { PublishedPort } from '../../engine/api/network-provider.ts';

/**
 * Returns the host ports of a task. If several map to one container port, fixed ports keep their number and dynamic
 * ones get the remaining bindings.
 */
export function hostPortsOf(
  task: Pick<Task, 'endpointPorts'>,
  ports: readonly PublishedPort[],
): PortConfig[] {
  const requested = (task.endpointPorts ?? []).filter(({ publishMode }) => publishMode === 'host');
  const fixed = new Set(requested.map((port) => `${String(port.publishedPort)}/${port.protocol}`));
  const dynamic = new Set(
    ports
      .filter(({ hostPort, protocol }) => !fixed.has(`${String(hostPort)}/${protocol}`))
      .map(
        (port) =>
          `${bindingKey(port.containerPort, port.protocol, port.hostAddress)}${String(port.hostPort)}`,
      ),
  );
  return requested.map((port) => {
    const target = bindingKey(port.targetPort, port.protocol, port.hostIp);
    const found = port.publishedPort ? undefined : [...dynamic].find((one) => one.startsWith(target));
    if (found === undefined) {
      return port;
    }
    dynamic.delete(found);
    return { ...port, publishedPort: Number(found.slice(target.length)) };
  });
}

const bindingKey = (target: number, protocol: string, address: string | undefined): string =>
  `${String(target)}/${protocol} ${specificAddress(address) ?? '*'} `;
