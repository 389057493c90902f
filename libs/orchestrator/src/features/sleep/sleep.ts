import { SwarmError } from '@skep/kernel';
import type { Service } from '@skep/model';
import { SLEEP_LABEL } from '@skep/model/sleep';
import type { WriteTx } from '@skep/store';

import { changedFromOf } from '../../core/commands/env.ts';
import { resolveService } from '../../core/commands/resolve.ts';
import { assertNotStopped } from '../releases/stopped-service.ts';
import { sleepGroupOf, wakeGroup } from './sleep-groups.ts';

/** Puts services to sleep. The spec is unchanged, so the version that a client has read remains valid. */
export function putToSleep(tx: WriteTx, services: readonly Service[]): void {
  for (const service of services) {
    tx.update('service', {
      ...service,
      changedFrom: changedFromOf(service),
      sleeping: { sinceMs: tx.nowMs },
    });
  }
}

/**
 * Wakes a service, with the others of its stack. Returns those that slept. Idempotent.
 * @throws SwarmError `failed_precondition` if the service never sleeps, or its stack is stopped.
 */
export function wakeService(tx: WriteTx, ref: string): Service[] {
  const service = resolveService(tx, ref);
  assertNotStopped(service, `wake ${service.spec.name}`);
  const group = sleepGroupOf(tx, service);
  if (!group.members.includes(service)) {
    throw new SwarmError(
      'failed_precondition',
      `service ${service.spec.name} does not sleep, because it has no label ${SLEEP_LABEL}`,
    );
  }
  return wakeGroup(tx, group);
}
