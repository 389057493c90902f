import { SwarmError, isSwarmError } from '@skep/kernel';
import type { Credentials } from './registry-auth.ts';
import type { RegistryConfig } from './registry-config.ts';
import { RegistryConnection } from './registry-connection.ts';
import { discard } from './registry-response.ts';

/**
 * Verifies credentials with a registry (`docker login`).
 * @throws SwarmError `unauthenticated` if it rejects them, `unavailable` if it is unreachable.
 */
export async function checkRegistryLogin(
  domain: string,
  config: RegistryConfig,
  credentials: Credentials,
): Promise<void> {
  const connection = new RegistryConnection(domain, config, credentials);
  const unauthorized = (cause?: unknown): SwarmError =>
    new SwarmError('unauthenticated', `login attempt to ${domain} failed with status: 401 Unauthorized`, {
      cause,
    });
  try {
    const response = await connection.send({ method: 'GET', path: '/v2/', scope: '' });
    await discard(response);
    if (response.status === 401 || response.status === 403) {
      throw unauthorized();
    }
    if (response.status !== 200) {
      throw new SwarmError(
        'unavailable',
        `login attempt to ${domain} failed: the registry returned HTTP status ${String(response.status)}`,
      );
    }
  } catch (error: unknown) {
    throw isSwarmError(error, 'permission_denied') ? unauthorized(error) : error;
  } finally {
    await connection.close();
  }
}
