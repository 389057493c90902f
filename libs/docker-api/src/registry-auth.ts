import { z } from 'zod';

import { parseBody } from './body.ts';
import { decodeJsonHeader } from './json-header.ts';

/** Registry credentials: the body of `POST /auth`, and base64-encoded the `X-Registry-Auth` header. */
export const DockerAuthConfig = z.object({
  username: z.string().optional(),
  password: z.string().optional(),
  auth: z.string().optional(),
  email: z.string().optional(),
  serveraddress: z.string().optional(),
  identitytoken: z.string().optional(),
  registrytoken: z.string().optional(),
});
export type DockerAuthConfig = z.infer<typeof DockerAuthConfig>;

/**
 * Decodes the `X-Registry-Auth` header. Returns undefined if it is absent, empty or has no credentials: clients send an
 * empty object for anonymous access.
 * @throws SwarmError `invalid_argument` if it is not base64-encoded JSON. The message never quotes the header.
 */
export function parseRegistryAuth(header: string | undefined): DockerAuthConfig | undefined {
  if (header === undefined || header === '') {
    return undefined;
  }
  const auth = parseBody(DockerAuthConfig, decodeJsonHeader(header, 'X-Registry-Auth'));
  const hasCredentials = [auth.username, auth.identitytoken, auth.registrytoken, auth.auth].some(
    (value) => value !== undefined && value !== '',
  );
  return hasCredentials ? auth : undefined;
}
