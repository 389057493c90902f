/** Keeps the list within the size limit of a condition's parameter. */
const PORTS_MAX = 80;

/** Parameters of the condition `portConflict` for held ports (`tcp/8080`); undefined when there are none. */
export function portConflictParams(held: ReadonlySet<string>): Record<string, string> | undefined {
  const ports = [...held].map((key) => key.split('/').reverse().join('/')).sort();
  return ports.length === 0 ? undefined : { ports: ports.slice(0, PORTS_MAX).join(', ') };
}
