import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';

import { processTimers } from '@skep/io/timers';
import { errorMessage, every } from '@skep/kernel';
import { NODE_FILE } from '@skep/wire';
import type { Logger } from 'pino';
import { z } from 'zod';

const POLL_MS = 1_000;
const State = z.object({ advertiseAddr: z.string().refine((text) => isIP(text) !== 0) });

/**
 * Calls `onChanged` when swarmd stores a new advertised IP address for this node. Returns a function that stops
 * watching.
 */
export function watchAddress(options: {
  readonly nodeDir: string;
  readonly initial: string;
  readonly log: Logger;
  readonly onChanged: (ip: string) => Promise<void>;
}): () => void {
  let current = options.initial;
  const check = async (): Promise<void> => {
    const text = await readFile(join(options.nodeDir, NODE_FILE.state), 'utf8').catch(() => undefined);
    const ip = text === undefined ? current : State.parse(JSON.parse(text)).advertiseAddr;
    if (ip !== current) {
      await options.onChanged(ip);
      current = ip;
    }
  };
  return every(processTimers, POLL_MS, () => {
    check().catch((error: unknown) => {
      options.log.warn({ err: errorMessage(error) }, 'failed to update the advertised address');
    });
  });
}
