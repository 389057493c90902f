import { SwarmError } from '@skep/kernel';

import type { ProxyFollower } from './proxy-follower.ts';
import type { WorkerOptions } from './worker-options.ts';

/** Runs one phase of a CA rotation on this node: updates its identity, then the servers that have loaded it. */
export async function applyTrust(
  { updateTrust, images }: Pick<WorkerOptions, 'updateTrust' | 'images'>,
  proxy: ProxyFollower,
  caPem: string,
): Promise<void> {
  if (updateTrust === undefined) {
    throw new SwarmError('unimplemented', 'this node does not support CA rotation');
  }
  await updateTrust(caPem);
  await images?.reloadIdentity();
  proxy.refresh();
  await proxy.applied();
}
