import { SwarmError } from '@skep/kernel';
import { STACK_LABEL, type Service, type ServiceSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { holderOf } from '../../core/commands/stack-hold.ts';

const stackOf = ({ labels }: ServiceSpec): string | undefined => labels?.[STACK_LABEL];

/** @throws SwarmError `failed_precondition` if the service's stack is stopped. */
export function assertNotStopped({ spec, stopped }: Service, action: string): void {
  if (stopped !== undefined) {
    const stack = stackOf(spec) ?? '';
    throw new SwarmError(
      'failed_precondition',
      `cannot ${action}: stack ${stack} is stopped; start it with "swarm stack start ${stack}"`,
    );
  }
}

/** A stopped service must stay in its stack, or no command could start it. */
export function assertStaysInStack(service: Service, spec: ServiceSpec): void {
  if (stackOf(spec) !== stackOf(service.spec)) {
    assertNotStopped(service, `change the label ${STACK_LABEL} of ${spec.name}`);
  }
}

/** Returns the field `stopped` of a new service, which is stopped if its stack is. */
export function stoppedField(tx: ReadTx, spec: ServiceSpec): Pick<Service, 'stopped'> {
  const stack = stackOf(spec);
  const holder = holderOf(tx, stack);
  if (holder !== undefined) {
    return { stopped: { by: holder.actor.name, sinceMs: holder.updatedAtMs } };
  }
  const [sibling] = stack === undefined ? [] : tx.stoppedServices(stack);
  return sibling === undefined ? {} : { stopped: sibling.stopped };
}
