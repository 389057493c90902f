import { isDeepStrictEqual } from 'node:util';

import { mask, roleHolds } from '@skep/contract';
import { isRecord, ownValue } from '@skep/kernel';
import type { Role } from '@skep/model';
import type { ReadTx } from '@skep/store';

/** Reports whether responses to `role` are masked. A role that may deploy services can read every value anyway. */
export function isMaskedFor(tx: ReadTx, role: Role): boolean {
  return tx.cluster()?.maskSensitiveValues === true && !roleHolds(role, 'service.write');
}

/**
 * Returns `desired` with the sensitive values of `current` wherever both have the field, and masks elsewhere. The
 * result does not depend on the sensitive values in `desired`, so a plan for it cannot confirm a guess.
 */
export function withCurrentValues<T>(desired: T, current: T | undefined): T {
  return restore(mask(desired), mask(current), current) as T;
}

function restore(desired: unknown, masked: unknown, current: unknown): unknown {
  if (isDeepStrictEqual(desired, masked)) {
    return current;
  }
  if (Array.isArray(desired) && Array.isArray(masked) && Array.isArray(current)) {
    return desired.map((item: unknown, position) => {
      const found = masked.findIndex((other) => isDeepStrictEqual(item, other));
      const index = found === -1 ? position : found;
      return restore(item, masked[index], current[index]);
    });
  }
  return isRecord(desired) && isRecord(masked) && isRecord(current)
    ? Object.fromEntries(
        Object.entries(desired).map(([name, field]) => [
          name,
          restore(field, ownValue(masked, name), ownValue(current, name)),
        ]),
      )
    : desired;
}
