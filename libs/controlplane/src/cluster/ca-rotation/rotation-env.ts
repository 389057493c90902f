import type { RandomBytes } from '@skep/kernel';
import type { CaRotationEnv } from '@skep/orchestrator/admin/cluster/ca-rotation';
import { newJoinToken } from '@skep/wire';

import { channelKeyOf, historyKeyOf } from '../ca/derived-keys.ts';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

export function caRotationEnv(newId: () => string, randomBytes: RandomBytes): CaRotationEnv {
  return {
    newId,
    newJoinToken: (rootPem) => newJoinToken(rootPem, randomBytes),
    // The encryption keys must stay, because stored data depends on them.
    detachedKeys: (cluster) => ({
      historyKey: hex(historyKeyOf(cluster)),
      channelKey: hex(channelKeyOf(cluster)),
      consoleProxyKey: hex(randomBytes(32)),
    }),
  };
}
