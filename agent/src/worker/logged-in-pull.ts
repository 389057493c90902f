import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';
import { imageRepositoryOf } from '@skep/model';
import type { PullCredentials, RpcRequest } from '@skep/wire';

import type { ImageApi, PullResult } from '../engine/api/image-api.ts';

/** Returns the next credentials for a pull, or undefined if none are left. */
export type AskPullLogin = (request: RpcRequest<'pullCredentials'>) => Promise<PullCredentials | undefined>;

/** An image that a task of this node needs. */
export interface NeededImage {
  readonly reference: string;
  readonly taskId: string;
  readonly serviceName: string;
}

export interface LoggedInPullPorts {
  pull: ImageApi['pull'];
  readonly askLogin: AskPullLogin;
}

/** The result of a request for credentials. */
type Asked = { readonly login: PullCredentials | undefined } | { readonly failure: unknown };

/**
 * Pulls with each set of credentials from the managers until the registry accepts one. Credentials are not stored. An
 * anonymous pull comes last, so that stale credentials do not block a public image. For a local image it comes first,
 * because it usually succeeds.
 * @throws SwarmError from the pull. An authentication error includes the command that fixes it.
 */
export async function pullLoggedIn(
  { pull, askLogin }: LoggedInPullPorts,
  image: NeededImage,
  isHere: boolean,
): Promise<PullResult> {
  const { reference, taskId } = image;
  const refused: string[] = [];
  let refusal: SwarmError | undefined;
  /** Returns undefined if the registry denies access. */
  const pullAs = async (login?: PullCredentials): Promise<PullResult | undefined> => {
    try {
      return await pull(reference, login === undefined ? {} : { credentials: defined(login.credentials) });
    } catch (error) {
      if (!isRefusal(error)) {
        throw error;
      }
      refusal = error;
      return undefined;
    }
  };
  const ask = async (): Promise<Asked> => {
    try {
      return { login: await askLogin({ taskId, image: reference, refused }) };
    } catch (failure) {
      return { failure };
    }
  };
  let pulled = isHere ? await pullAs() : undefined;
  if (pulled !== undefined) {
    return pulled;
  }
  let asked = await ask();
  while ('login' in asked && asked.login !== undefined) {
    pulled = await pullAs(asked.login);
    if (pulled !== undefined) {
      return pulled;
    }
    refused.push(asked.login.id);
    asked = await ask();
  }
  pulled = isHere ? undefined : await pullAs();
  if (pulled !== undefined) {
    return pulled;
  }
  throw explained(refusal, image, { hasRefused: refused.length > 0, asked });
}

function isRefusal(error: unknown): error is SwarmError {
  return isSwarmError(error, 'unauthenticated') || isSwarmError(error, 'permission_denied');
}

/** Registries do not distinguish a missing image from a private one, so the message covers both. */
function explained(
  cause: unknown,
  { reference, serviceName }: NeededImage,
  { hasRefused, asked }: { readonly hasRefused: boolean; readonly asked: Asked },
): SwarmError {
  const { registry } = imageRepositoryOf(reference);
  if ('failure' in asked) {
    const message = `${registry} requires credentials for ${reference}, and none are available: ${errorMessage(asked.failure)}`;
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
