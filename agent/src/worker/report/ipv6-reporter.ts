import type { NodeDescription } from '@skep/model';
import type { AgentMessage } from '@skep/wire';

import { ipv6Obstacle } from '../../network/kernel/observe.ts';

/**
 * Returns a function that sends the node's description if the host has gained or lost IPv6, so that the scheduler sees
 * the change. After a failure, the next call tries again.
 */
export function ipv6Reporter(
  describe: () => Promise<NodeDescription>,
  send: (message: AgentMessage) => boolean,
  hasIpv6 = (): boolean => ipv6Obstacle() === undefined,
): () => Promise<void> {
  // Each session starts with the description, so the initial state needs no message.
  let sent = hasIpv6();
  return async () => {
    const current = hasIpv6();
    const description = current === sent ? undefined : await describe().catch(() => undefined);
    if (description !== undefined && send({ t: 'description', description })) {
      sent = current;
    }
  };
}
