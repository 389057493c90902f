import { stat } from 'node:fs/promises';
import { join } from 'node:path';

import { processTimers } from '@skep/io/timers';
import { errorMessage, every } from '@skep/kernel';
import { NODE_FILE } from '@skep/wire';
import type { Logger } from 'pino';

import { readNodeIdentity, type NodeIdentity } from '../ca/identity-files.ts';

const POLL_MS = 5_000;

/**
 * Polls the certificate in `<data root>/node` and calls `onRenewed` after swarmd renews it. Returns a function that
 * stops watching.
 */
export function watchCertificate(options: {
  readonly nodeDir: string;
  readonly log: Logger;
  readonly onRenewed: (identity: NodeIdentity) => Promise<void>;
}): () => void {
  let lastModifiedMs = 0;
  const path = join(options.nodeDir, NODE_FILE.certificate);
  const poll = async (): Promise<void> => {
    const found = await stat(path).catch(() => undefined);
    if (found === undefined || found.mtimeMs === lastModifiedMs) {
      return;
    }
    lastModifiedMs = found.mtimeMs;
    const identity = await readNodeIdentity(options.nodeDir);
    if (identity !== undefined) {
      await options.onRenewed(identity);
    }
  };
  return every(processTimers, POLL_MS, () => {
    poll().catch((error: unknown) => {
      options.log.warn({ err: errorMessage(error) }, 'failed to read the certificate');
    });
  });
}
