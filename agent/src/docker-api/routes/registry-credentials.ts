import { parseRegistryAuth, type DockerAuthConfig } from '@skep/docker-api';
import { decodeBase64 } from '@skep/kernel';

import type { RegistryCredentials } from '../../engine/api/image-api.ts';
import type { Exchange } from '../http/exchange.ts';

/** Returns the registry credentials in the `X-Registry-Auth` header. They must never be logged. */
export function credentialsOf(exchange: Exchange): { readonly credentials?: RegistryCredentials } {
  const auth = parseRegistryAuth(exchange.header('x-registry-auth'));
  return auth === undefined ? {} : { credentials: toCredentials(auth) };
}

export function toCredentials(auth: DockerAuthConfig): RegistryCredentials {
  const [user, ...rest] = auth.auth
    ? new TextDecoder().decode(decodeBase64(auth.auth, 'auth')).split(':')
    : [auth.username, auth.password ?? ''];
  return {
    ...(user ? { username: user, password: rest.join(':') } : {}),
    ...(auth.identitytoken ? { identityToken: auth.identitytoken } : {}),
    ...(auth.registrytoken ? { registryToken: auth.registrytoken } : {}),
  };
}
