import type { PortConfig } from './service.ts';

const PREFIX = 'skep.mesh.';

interface LabelsAndPorts {
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly ports: readonly PortConfig[];
}

const isIngress = (port: PortConfig): boolean => port.publishMode === 'ingress';

/** Returns the published ports that are balanced evenly over all tasks. */
export function evenPortsOf({ labels = {}, ports }: LabelsAndPorts): number[] {
  const published = ports.filter(isIngress).map(({ publishedPort = 0 }) => publishedPort);
  return [...new Set(published)].filter((port) => port > 0 && labels[`${PREFIX}${String(port)}`] === 'even');
}

/** Returns the port of a `skep.mesh.*` label that the routing mesh does not publish. */
export function unpublishedMeshPort({ labels = {}, ports }: LabelsAndPorts): string | undefined {
  const published = ports.filter(isIngress).map(({ publishedPort = 0 }) => String(publishedPort));
  const labelled = Object.keys(labels).flatMap((key) =>
    key.startsWith(PREFIX) ? key.slice(PREFIX.length) : [],
  );
  // A label may refer to a port that the allocator assigns later.
  return published.includes('0') ? undefined : labelled.find((port) => !published.includes(port));
}
