import { SwarmError, defined, errorMessage } from '@skep/kernel';
import { imageRepositoryOf } from '@skep/model';
import type { PullCredentials, RpcRequest } from '@skep/wire';

import type { PullOptions, PullResult } from '../../engine/api/image-api.ts';
import { isAuthError } from './try-credentials.ts';

/** Returns the next credentials for a pull, or undefined if none are left. */
export type GetPullCredentials = (
  request: RpcRequest<'pullCredentials'>,
) => Promise<PullCredentials | undefined>;

export interface NeededImage {
  readonly reference: string;
  readonly taskId: string;
  readonly serviceName: string;
}

export interface AuthenticatedPullPorts<T = PullResult> {
  readonly pull: (reference: string, options?: PullOptions) => Promise<T>;
  readonly getCredentials: GetPullCredentials;
}

type CredentialsResult = { readonly login: PullCredentials | undefined } | { readonly failure: unknown };

/**
 * Pulls with each set of credentials from the managers until the registry accepts one. Credentials are not stored. An
 * anonymous pull comes last, so that stale credentials do not block a public image. For a local image it comes first,
 * because it usually succeeds.
 * @throws SwarmError from the pull. An authentication error includes the command that fixes it.
 */
export async function pullAuthenticated<T>(
  { pull, getCredentials }: AuthenticatedPullPorts<T>,
  image: NeededImage,
  isLocal: boolean,
): Promise<T> {
  const { reference, taskId } = image;
  const refused: string[] = [];
  let denial: SwarmError | undefined;
  /** Returns undefined if the registry denies access. */
  const pullAs = async (login?: PullCredentials): Promise<T | undefined> => {
    try {
      return await pull(reference, login === undefined ? {} : { credentials: defined(login.credentials) });
    } catch (error) {
      if (!isAuthError(error)) {
        throw error;
      }
      denial = error;
      return undefined;
    }
  };
  const nextCredentials = async (): Promise<CredentialsResult> => {
    try {
      return { login: await getCredentials({ taskId, image: reference, refused }) };
    } catch (failure) {
      return { failure };
    }
  };
  let pulled = isLocal ? await pullAs() : undefined;
  if (pulled !== undefined) {
    return pulled;
  }
  let result = await nextCredentials();
  while ('login' in result && result.login !== undefined) {
    pulled = await pullAs(result.login);
    if (pulled !== undefined) {
      return pulled;
    }
    refused.push(result.login.id);
    result = await nextCredentials();
  }
  pulled = isLocal ? undefined : await pullAs();
  if (pulled !== undefined) {
    return pulled;
  }
  throw toAuthError(denial, image, { hasRefused: refused.length > 0, result });
}

/** Registries do not distinguish a missing image from a private one, so the message covers both. */
function toAuthError(
  cause: unknown,
  { reference, serviceName }: NeededImage,
  { hasRefused, result }: { readonly hasRefused: boolean; readonly result: CredentialsResult },
): SwarmError {
  const { registry } = imageRepositoryOf(reference);
  if ('failure' in result) {
    const message = `${registry} requires credentials for ${reference}, and none are available: ${errorMessage(result.failure)}`;
    return new SwarmError('unauthenticated', message, { cause });
  }
  const command = `swarm registry login --username NAME ${registry}`;
  const { reason, message } = hasRefused
    ? {
        reason: 'image.auth',
        message:
          `${registry} rejected the credentials for ${reference}; update them: ${command}, ` +
          `or docker service update --with-registry-auth ${serviceName}`,
      }
    : {
        reason: 'image.login',
        message: `${registry} denied access to ${reference}: the image does not exist or requires credentials; log in: ${command}`,
      };
  return new SwarmError('unauthenticated', message, {
    cause,
    details: { reason, params: { ref: reference, registry, command } },
  });
}
