import { type ServiceSpec } from '@skep/model';

export const replicasIn = ({ mode }: ServiceSpec): number => (mode.type === 'replicated' ? mode.replicas : 0);

export function withReplicas(spec: ServiceSpec, replicas: number): ServiceSpec {
  return replicas === replicasIn(spec) ? spec : { ...spec, mode: { type: 'replicated', replicas } };
}
