import { SwarmError } from '@skep/kernel';

import { DEFAULT_CONTEXT, readContexts, writeContexts } from '../connection/contexts.ts';
import {
  checkDockerContext,
  leaveDockerContext,
  removeDockerContext,
  useDockerContext,
} from './docker-context.ts';
import { dockerEndpointOf } from './docker-tls.ts';
import { machineSockets } from './store.ts';

const hostOf = (name: string): string => `unix://${machineSockets(name).skep}`;

/** @throws SwarmError `already_exists` if a docker or swarm context with this name points elsewhere. */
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

/** Makes the machine the current swarm and docker context. Returns whether the docker context was set. */
export function useContexts(name: string): boolean {
  const file = readContexts();
  const context = { host: hostOf(name), description: 'Skep machine' };
  writeContexts({ current: name, contexts: { ...file.contexts, [name]: context } });
  return useDockerContext(name, dockerEndpointOf(name));
}

/** Switches back to the default contexts if the machine's are current. */
export function leaveContexts(name: string): void {
  const file = readContexts();
  if (file.current === name) {
    writeContexts({ ...file, current: DEFAULT_CONTEXT });
  }
  leaveDockerContext(name);
}

export function removeContexts(name: string): void {
  const { current, contexts } = readContexts();
  const { [name]: context, ...others } = contexts;
  if (context?.host === hostOf(name)) {
    writeContexts({ current: current === name ? DEFAULT_CONTEXT : current, contexts: others });
  }
  removeDockerContext(name);
}
