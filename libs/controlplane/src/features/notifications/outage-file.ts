import { readFileSync } from 'node:fs';

import { isErrno, writeFileAtomically } from '@skep/io/fs';
import { errorMessage } from '@skep/kernel';
import { QueuedMessage } from '@skep/model';
import { z } from 'zod';

import type { LoopLog } from '../../consensus/leadership/controller.ts';

/** One manager's record of a loss of quorum. It cannot be replicated, and must survive a restart. */
const OutageState = z.object({
  outage: z
    .object({
      sinceMs: z.int(),
      /** Present once this manager has queued the alert: its ID, and its own name and the channels at that time. */
      alert: z.object({ id: z.string(), observer: z.string(), channels: z.array(z.string()) }).optional(),
    })
    .optional(),
  queue: z.array(QueuedMessage),
});
export type OutageState = z.infer<typeof OutageState>;

export interface OutageStorage {
  readonly state: OutageState;
  save(state: OutageState): Promise<void>;
}

/** Stores the state on a best-effort basis: a full disk can be the cause of the outage, and must not block its alert. */
export class OutageFile implements OutageStorage {
  readonly #path: string | undefined;
  readonly #log: LoopLog;
  state: OutageState = { queue: [] };

  /** Without a path, the state is kept only in memory. */
  constructor(path: string | undefined, log: LoopLog) {
    this.#path = path;
    this.#log = log;
    try {
      if (path !== undefined) {
        this.state = OutageState.parse(JSON.parse(readFileSync(path, 'utf8')));
      }
    } catch (error) {
      if (!isErrno(error, 'ENOENT')) {
        log.warn({ path, reason: errorMessage(error) }, 'failed to read the record of a quorum loss');
      }
    }
  }

  async save(state: OutageState): Promise<void> {
    this.state = state;
    try {
      if (this.#path !== undefined) {
        await writeFileAtomically(this.#path, JSON.stringify(state));
      }
    } catch (error) {
      this.#log.warn({ path: this.#path, reason: errorMessage(error) }, 'failed to record a quorum loss');
    }
  }
}
