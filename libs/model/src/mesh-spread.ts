import type { PortConfig } from './service.ts';

/**
 * The service label `skep.mesh.<published port>` selects how the routing mesh balances a port. `local`, the default,
 * prefers tasks on the node that received the connection; `even` uses all tasks equally. It is a label because Docker
 * clients and stack files would drop a custom field.
 */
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

/** Returns the first invalid `skep.mesh.*` label, with the reason. */
export function meshLabelProblem({
  labels = {},
  ports,
}: LabelsAndPorts): { readonly label: string; readonly problem: string } | undefined {
  const ingressPorts = ports.filter(isIngress);
  // A label may refer to a port that the allocator assigns later.
  const hasDynamicPort = ingressPorts.some(({ publishedPort = 0 }) => publishedPort === 0);
  for (const [label, value] of Object.entries(labels)) {
    if (!label.startsWith(PREFIX)) {
      continue;
    }
    if (value !== 'even' && value !== 'local') {
      return { label, problem: `"${value}" is not valid; use "even" or "local"` };
    }
    const port = label.slice(PREFIX.length);
    if (!hasDynamicPort && !ingressPorts.some(({ publishedPort }) => String(publishedPort) === port)) {
      return {
        label,
        problem: `the service does not publish port ${port} through the routing mesh; remove the label`,
      };
    }
  }
  return undefined;
}
