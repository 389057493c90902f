import type { RandomBytes } from '@skep/kernel';
import type { CaRotationEnv } from '@skep/orchestrator/control/ca-rotation';
import { newJoinToken } from '@skep/wire';

import { historyKeyOf } from '../ca/derived-keys.ts';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

export function caRotationEnv(newId: () => string, randomBytes: RandomBytes): CaRotationEnv {
  return {
    newId,
    newJoinToken: (rootPem) => newJoinToken(rootPem, randomBytes),
    // The history key must stay, because stored records are encrypted with it.
    detachedKeys: (cluster) => ({
      historyKey: hex(historyKeyOf(cluster)),
      consoleProxyKey: hex(randomBytes(32)),
    }),
  };
}
