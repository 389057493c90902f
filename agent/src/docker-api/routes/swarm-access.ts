import { SWARM_MESSAGES } from '@skep/docker-api';
import { SwarmError, isSwarmError } from '@skep/kernel';

import type { DockerApiContext } from '../context.ts';
import type { SwarmApi } from '../swarm/swarm-api.ts';

const NO_LEADER =
  "The swarm does not have a leader. It's possible that too few managers are online. " +
  'Make sure more than half of the managers are online.';

/** Kinds of swarm objects, as named in Docker's error messages. */
export type SwarmKind = 'service' | 'node' | 'task' | 'secret' | 'config' | 'network' | 'swarm';

/** Runs `action` against the manager API if this node is a manager. @throws SwarmError with Docker's message. */
export async function onManager<T>(
  context: DockerApiContext,
  subject: { readonly kind: SwarmKind; readonly ref?: string },
  action: (swarm: SwarmApi) => Promise<T>,
): Promise<T> {
  await checkManager(context);
  try {
    return await action(context.swarm);
  } catch (error) {
    throw toDockerError(error, subject);
  }
}

/** @throws SwarmError `not_manager` with Docker's message unless this node is a usable manager. */
export async function checkManager({ node }: DockerApiContext): Promise<void> {
  const { state, isManager, error } = await node.info();
  const notManager = (message: string): SwarmError => new SwarmError('not_manager', message);
  if (state === 'locked') {
    throw notManager(SWARM_MESSAGES.locked);
  }
  if (state === 'inactive') {
    throw notManager(SWARM_MESSAGES.noSwarmYet);
  }
  if (state === 'error' && error !== '') {
    throw notManager(error);
  }
  if (!isManager) {
    throw notManager(SWARM_MESSAGES.notManager);
  }
}

function toDockerError(
  error: unknown,
  { kind, ref }: { readonly kind: SwarmKind; readonly ref?: string },
): unknown {
  if (!isSwarmError(error)) {
    return error;
  }
  const options = { cause: error, fields: error.fields, details: error.details };
  switch (error.code) {
    case 'not_found':
      return ref === undefined ? error : new SwarmError('not_found', notFoundText(error, kind, ref), options);
    case 'version_conflict':
      return new SwarmError('version_conflict', SWARM_MESSAGES.outOfSequence, options);
    case 'name_conflict':
      return ref === undefined
        ? error
        : new SwarmError(
            error.code,
            `name conflicts with an existing object: ${kind} ${ref} already exists`,
            options,
          );
    case 'not_manager':
      return new SwarmError('not_manager', SWARM_MESSAGES.notManager, options);
    case 'not_leader':
    case 'unavailable':
      return new SwarmError('unavailable', `${NO_LEADER} (${error.message})`, options);
    default:
      return withFields(error);
  }
}

/** An error about an object that the spec refers to, such as a network or secret, keeps its message. */
function notFoundText(error: SwarmError, kind: SwarmKind, ref: string): string {
  const isAboutOther = error.fields.length > 0 || !error.message.includes(ref);
  return isAboutOther && error.message !== '' ? error.message : `${kind} ${ref} not found`;
}

/** Appends the field errors that the message lacks, because Docker's errors have only a message. */
function withFields(error: SwarmError): SwarmError {
  const missing = error.fields.filter(({ message }) => !error.message.includes(message));
  if (missing.length === 0) {
    return error;
  }
  const text = missing.map(({ path, message }) => `${path}: ${message}`).join('; ');
  return new SwarmError(error.code, `${error.message}: ${text}`, {
    cause: error,
    fields: error.fields,
    details: error.details,
  });
}
