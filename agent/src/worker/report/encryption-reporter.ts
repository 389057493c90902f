import { isDeepStrictEqual } from 'node:util';

import type { Logger } from 'pino';

import { errorMessage } from '@skep/kernel';
import type { NodeDescription } from '@skep/model';
import type { AgentMessage } from '@skep/wire';

import type { NetworkApi } from '../../network/api/network-api.ts';
import type { NodeConditions } from './node-conditions.ts';

interface Ports {
  readonly networks: Pick<NetworkApi, 'encryption'>;
  readonly conditions?: NodeConditions;
  readonly describe: () => Promise<NodeDescription>;
  readonly log: Logger;
}

/** Reports the conditions of the WireGuard tunnel, and sends the node's description when its public key changes. */
export function reportEncryption(
  ports: Ports,
  send: (message: AgentMessage) => boolean,
  isConnected: () => boolean,
): void {
  const { networks, conditions, describe, log } = ports;
  // Each session starts with the description, so the initial labels need no message.
  let sent = networks.encryption?.labels();
  const publish = async (): Promise<void> => {
    try {
      if (send({ t: 'description', description: await describe() })) {
        return;
      }
    } catch (error) {
      log.warn({ err: errorMessage(error) }, 'failed to publish the WireGuard key');
    }
    sent = undefined;
  };
  networks.encryption?.watch(({ labels, isUnpublished, failed, blocked }) => {
    conditions?.set('encryptionFailed', failed);
    conditions?.set('encryptionBlocked', blocked);
    if (isUnpublished || !isDeepStrictEqual(labels, sent)) {
      sent = labels;
      void publish();
    }
  }, isConnected);
}
