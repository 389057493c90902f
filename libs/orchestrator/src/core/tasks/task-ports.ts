import type { PortConfig, Service } from '@skep/model';
import { routesOf } from '@skep/model/route-labels';

export function hasMeshPorts(spec: Service['spec']): boolean {
  return (spec.endpoint?.ports ?? []).some((port) => port.publishMode === 'ingress');
}

/** Whether a service's tasks join the ingress network, which carries the routing mesh and the proxy's requests. */
export function needsIngress(spec: Service['spec']): boolean {
  return hasMeshPorts(spec) || routesOf(spec).length > 0;
}

/** Returns the ports that each task binds on its node. */
export function hostModePorts(spec: Service['spec']): PortConfig[] {
  return (spec.endpoint?.ports ?? []).filter((port) => port.publishMode === 'host');
}
