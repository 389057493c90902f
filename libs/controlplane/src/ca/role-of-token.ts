import { timingSafeEqual } from 'node:crypto';

import { SwarmError } from '@skep/kernel';

function isSameToken(presented: string, expected: string): boolean {
  const a = Buffer.from(presented, 'utf8');
  const b = Buffer.from(expected, 'utf8');
  return a.byteLength === b.byteLength && timingSafeEqual(a, b);
}

/**
 * Returns the role that a join token grants. Compares in constant time.
 * @throws SwarmError `permission_denied` if the token is invalid.
 */
export function roleOfToken(
  presented: string,
  tokens: { readonly worker: string; readonly manager: string },
): 'worker' | 'manager' {
  const isManager = isSameToken(presented.trim(), tokens.manager);
  const isWorker = isSameToken(presented.trim(), tokens.worker);
  if (isManager) {
    return 'manager';
  }
  if (isWorker) {
    return 'worker';
  }
  throw new SwarmError('permission_denied', 'A valid join token is necessary to join this cluster', {
    temporary: false,
  });
}
