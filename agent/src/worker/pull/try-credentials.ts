import { isSwarmError, type SwarmError } from '@skep/kernel';

import type { RegistryCredentials } from '../../engine/api/image-api.ts';

/** Calls `request` with each set of credentials until the registry accepts one, then anonymously. */
export async function tryCredentials<T>(
  logins: readonly RegistryCredentials[],
  request: (login: { readonly credentials?: RegistryCredentials }) => Promise<T>,
): Promise<T> {
  for (const credentials of logins) {
    try {
      return await request({ credentials });
    } catch (error) {
      if (!isAuthError(error)) {
        throw error;
      }
    }
  }
  return request({});
}

export function isAuthError(error: unknown): error is SwarmError {
  return isSwarmError(error, 'unauthenticated') || isSwarmError(error, 'permission_denied');
}
