import type { PortConfig, Route } from '@skep/model';
import { targetKeyOf, type WireEndpoint } from '@skep/wire';

/** Returns the port in a task to which a published port leads. */
export function targetPortOf({ targets }: Pick<WireEndpoint, 'targets'>, port: PortConfig): number {
  return targets?.[targetKeyOf(port)]?.port ?? port.targetPort;
}

/** Returns the endpoints that accept the traffic of a route or a published port, or all if none is known to. */
export function acceptingEndpoints(
  endpoints: readonly WireEndpoint[],
  entry: Route | PortConfig,
): readonly WireEndpoint[] {
  const key = targetKeyOf(entry);
  const accepting = endpoints.filter(({ targets }) => targets?.[key]?.isFallback !== true);
  return accepting.length > 0 ? accepting : endpoints;
}
