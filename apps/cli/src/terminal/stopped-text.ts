import type { Service } from '@skep/model';
import { stackOf } from '@skep/reasons';

/** Explains why a service of a stopped stack has no tasks. */
export function formatStopped({ spec }: Pick<Service, 'spec'>): string {
  const stack = stackOf(spec.labels) ?? '';
  return `stack ${stack} is stopped; start it with "swarm stack start ${stack}"`;
}
