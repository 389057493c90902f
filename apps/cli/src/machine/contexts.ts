import { SwarmError } from '@skep/kernel';

import { DEFAULT_CONTEXT, readContexts, writeContexts } from '../connection/contexts.ts';
import {
  checkDockerContext,
  leaveDockerContext,
  removeDockerContext,
  useDockerContext,
} from './docker-context.ts';
import { dockerEndpointOf } from './docker-tls.ts';
import { machineSockets } from './places.ts';

const hostOf = (name: string): string => `unix://${machineSockets(name).skep}`;

/** @throws SwarmError `already_exists` when docker or this command has a context of that name for something else. */
export function checkContexts(name: string): void {
  const other = readContexts().contexts[name];
  if (other !== undefined && other.host !== hostOf(name)) {
    throw new SwarmError(
      'already_exists',
      `context "${name}" already exists for ${other.host}; choose another name, or remove it with "swarm context rm ${name}"`,
    );
  }
  checkDockerContext(name);
}

/** Makes docker and this command go to the machine. Answers whether docker does. */
export function useContexts(name: string): boolean {
  const file = readContexts();
  const context = { host: hostOf(name), description: 'Skep machine' };
  writeContexts({ current: name, contexts: { ...file.contexts, [name]: context } });
  return useDockerContext(name, dockerEndpointOf(name));
}

/** Both go to this computer again, if they went to the machine. */
export function leaveContexts(name: string): void {
  const file = readContexts();
  if (file.current === name) {
    writeContexts({ ...file, current: DEFAULT_CONTEXT });
  }
  leaveDockerContext(name);
}

export function removeContexts(name: string): void {
  const { current, contexts } = readContexts();
  const { [name]: ours, ...others } = contexts;
  if (ours?.host === hostOf(name)) {
    writeContexts({ current: current === name ? DEFAULT_CONTEXT : current, contexts: others });
  }
  removeDockerContext(name);
}
