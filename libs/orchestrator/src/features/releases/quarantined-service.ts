// What the quarantine of a stack means for the changes of its services.
import { SwarmError } from '@skep/kernel';
import { STACK_LABEL, type Service, type ServiceSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

/** Appears as the actor who has suspended a schedule. */
export const QUARANTINE_ACTOR = 'quarantine';

const stackOf = ({ labels }: ServiceSpec): string => labels?.[STACK_LABEL] ?? '';

export const isInQuarantinedStack = (tx: ReadTx, spec: ServiceSpec): boolean =>
  tx.byName('stack', stackOf(spec))?.isQuarantined === true;

export const quarantineMessage = (stack: string): string =>
  `stack ${stack} is in quarantine: it has no outbound access, and its schedules, Git sync, image watches and webhooks are suspended; when it can no longer affect production, run "swarm stack unquarantine ${stack}"`;

/** @throws SwarmError `failed_precondition` if the service is in quarantine. */
export function assertNotQuarantined(
  { spec, isQuarantined }: Pick<Service, 'spec' | 'isQuarantined'>,
  action: string,
): void {
  if (isQuarantined === true) {
    throw new SwarmError('failed_precondition', `cannot ${action}: ${quarantineMessage(stackOf(spec))}`);
  }
}

/** Rejects a resolved spec that leads out of the quarantine: to another stack, or onto a network that the stack does not own. */
export function assertStaysInQuarantine(tx: ReadTx, spec: ServiceSpec, stored: Service | undefined): void {
  if (stored !== undefined && stackOf(stored.spec) !== stackOf(spec)) {
    assertNotQuarantined(stored, `change the label ${STACK_LABEL} of ${spec.name}`);
  }
  if (!isInQuarantinedStack(tx, spec)) {
    return;
  }
  const service = { spec, isQuarantined: true } as const;
  if (stored !== undefined && stackOf(stored.spec) !== stackOf(spec)) {
    assertNotQuarantined(service, `add the existing service ${spec.name}`);
  }
  for (const { target } of spec.task.networks ?? []) {
    const network = tx.get('network', target)?.spec;
    if (target === 'host' || (network !== undefined && network.labels?.[STACK_LABEL] !== stackOf(spec))) {
      assertNotQuarantined(service, `connect ${spec.name} to the network ${network?.name ?? target}`);
    }
  }
}
