import type { PortConfig } from './service.ts';

/**
 * Service labels `skep.mesh.<published port>` say how the routing mesh spreads a port's connections: `local`, as without
 * the label, prefers tasks of the host that a connection came to; `even` takes all alike. A label passes every client and
 * every stack file unchanged, which a field of our own would not.
 */
const PREFIX = 'skep.mesh.';

interface Publishing {
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly ports: readonly PortConfig[];
}

const isMeshed = (port: PortConfig): boolean => port.publishMode === 'ingress';

/** Published ports whose connections go to all tasks alike. */
export function evenPortsOf({ labels = {}, ports }: Publishing): number[] {
  const published = ports.filter(isMeshed).map(({ publishedPort = 0 }) => publishedPort);
  return [...new Set(published)].filter((port) => port > 0 && labels[`${PREFIX}${String(port)}`] === 'even');
}

/** The first label that says nothing the mesh could do, and why. */
export function meshLabelProblem({
  labels = {},
  ports,
}: Publishing): { readonly label: string; readonly problem: string } | undefined {
  const meshed = ports.filter(isMeshed);
  // Which number a port without one gets is known later.
  const isOpen = meshed.some(({ publishedPort = 0 }) => publishedPort === 0);
  for (const [label, value] of Object.entries(labels)) {
    if (!label.startsWith(PREFIX)) {
      continue;
    }
    if (value !== 'even' && value !== 'local') {
      return { label, problem: `"${value}" is not valid; use "even" or "local"` };
    }
    const port = label.slice(PREFIX.length);
    if (!isOpen && !meshed.some(({ publishedPort }) => String(publishedPort) === port)) {
      return {
        label,
        problem: `the service does not publish port ${port} through the routing mesh; remove the label`,
      };
    }
  }
  return undefined;
}
