import { listNames } from '@skep/compose';
import type { FieldProblem } from '@skep/contract';
import { nonHttpProtocolOf, type ServiceSpec } from '@skep/model';
import { formatDomain } from '@skep/model/domain-name';
import { hasImplicitPort, routeLabelOf, routesOf } from '@skep/model/route-labels';
import type { ReadTx } from '@skep/store';

/** Warns about routes to unlikely ports. */
export const routeWarnings = (tx: ReadTx, changed: readonly ServiceSpec[]): FieldProblem[] =>
  tx.cluster()?.portReadiness === true ? [] : changed.flatMap(nonHttpPortWarnings);

function nonHttpPortWarnings(spec: ServiceSpec): FieldProblem[] {
  return routesOf(spec).flatMap((route) => {
    const protocol = nonHttpProtocolOf(route.port);
    if (protocol === undefined || !hasImplicitPort(spec, route)) {
      return [];
    }
    const label = routeLabelOf(route.name, 'port');
    const message = `${spec.name}: requests to ${listNames(route.domains.map(formatDomain))} go to port ${String(route.port)}, which is usually ${protocol}; set the label ${label}`;
    return [{ path: `labels.${label}`, code: 'route_port', message }];
  });
}
