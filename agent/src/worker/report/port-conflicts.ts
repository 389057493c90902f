/** Keeps the list within the size limit of a condition's parameter. */
const PORTS_MAX = 80;

/**
 * Returns the parameters of the `portConflict` condition for ports such as `tcp/8080`, or undefined if there are none.
 */
export function portConflictParams(held: ReadonlySet<string>): Record<string, string> | undefined {
  const ports = [...held].map((key) => key.split('/').reverse().join('/')).sort();
  return ports.length === 0 ? undefined : { ports: ports.slice(0, PORTS_MAX).join(', ') };
}
