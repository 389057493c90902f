import type { Logger } from 'pino';

import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';
import type { RpcResponse } from '@skep/wire';

import { peerClient } from '../../../transport/dial-channel.ts';
import type { TlsMaterial } from '../../../transport/tls-options.ts';

export interface JoinGroupOptions {
  readonly peers: readonly string[];
  readonly advertiseAddr: string;
  readonly clusterId: string;
  readonly tls: TlsMaterial;
  readonly logger: Logger;
}

/**
 * Sends a join request to each peer in turn, and follows redirects to the leader.
 * @throws SwarmError `unavailable` after about 15 s. A permanent error is thrown immediately.
 */
export async function joinGroup(options: JoinGroupOptions): Promise<RpcResponse<'addMember'>> {
  const { peers, advertiseAddr, clusterId, tls, logger } = options;
  const onRetry = (addr: string, error: unknown): void => {
    logger.info({ addr, reason: errorMessage(error) }, 'failed to join through a manager; retrying');
  };
  try {
    return await peerClient(peers, { clusterId, tls }, { onRetry }).call('addMember', {
      addr: advertiseAddr,
    });
  } catch (error) {
    throw isSwarmError(error) && !error.temporary
      ? error
      : new SwarmError('unavailable', `failed to join the Raft group: ${errorMessage(error)}`);
  }
}
