/**
 * While a release moves a port between the routing mesh and host mode, the service publishes it in both modes. A task
 * then takes the port from the mesh on its node, and the mesh gets it back when the task stops.
 */
import type { PlanInput } from './plan-input.ts';
import type { ServiceDirectory } from './service-directory.ts';

/** Whether a service publishes a port (`tcp/8080`) in the routing mesh. */
export function hasMeshPort(
  { services }: ServiceDirectory,
  serviceId: string | undefined,
  key: string,
): boolean {
  const ports = services.get(serviceId ?? '')?.ingressPorts ?? [];
  return ports.some(({ protocol, publishedPort }) => `${protocol}/${String(publishedPort)}` === key);
}

/** Whether a task of the service that owns a mesh port holds that port on this host. This is no conflict. */
export function isPreempted(input: PlanInput, key: string): boolean {
  return input.containers.some(
    ({ serviceId, publications }) =>
      publications.some(({ protocol, hostPort }) => `${protocol}/${String(hostPort)}` === key) &&
      hasMeshPort(input.directory, serviceId, key),
  );
}
