import { stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { processTimers } from '@skep/io/timers';
import { errorMessage } from '@skep/kernel';
import { NODE_FILE, RAFT_FILE, identityDigest } from '@skep/wire';
import type { Logger } from 'pino';

import { readNodeIdentity, type NodeIdentity } from '../cluster/ca/identity-files.ts';
import {
  ControllerLoop,
  type Controller,
  type ControllerPorts,
  type Term,
} from '../consensus/leadership/controller.ts';
import type { Replica } from '../consensus/state/replica.ts';

const POLL_MS = 5_000;
/** A CA rotation waits for each manager to load its files. */
const ROTATION_POLL_MS = 100;

interface WatchOptions extends Pick<ControllerPorts, 'clock'> {
  readonly nodeDir: string;
  readonly raftDir: string;
  readonly log: Logger;
  readonly store: Pick<Replica['store'], 'view' | 'onApplied'>;
  readonly onRenewed: (identity: NodeIdentity) => Promise<void>;
}

/**
 * Polls the certificate in `<data root>/node` and calls `onRenewed` after swarmd replaces it. Returns a function that
 * stops watching.
 */
export function watchCertificate(options: WatchOptions): () => void {
  const ports = { ...options, timers: processTimers };
  const loop = new ControllerLoop(ports, (term) => new CertificateWatch(options, term));
  loop.start();
  return () => loop.stop();
}

class CertificateWatch implements Controller {
  readonly #options: WatchOptions;
  #modifiedMs = 0;
  /** The digest of the loaded identity, until swarmd has been notified of it. */
  #unreported: string | undefined;
  readonly stop: () => void;

  constructor(options: WatchOptions, term: Term) {
    this.#options = options;
    this.stop = options.store.onApplied(({ events }) => {
      if (events.some((event) => event.kind === 'cluster' && event.new?.caRotation !== undefined)) {
        term.wake();
      }
    });
  }

  async reconcile(): Promise<number> {
    const { store, raftDir, log } = this.#options;
    const isRotating = store.view().cluster()?.caRotation !== undefined;
    try {
      await this.#load();
      if (isRotating && this.#unreported !== undefined) {
        await writeFile(join(raftDir, RAFT_FILE.loadedIdentity), this.#unreported, { mode: 0o600 });
        this.#unreported = undefined;
      }
    } catch (error) {
      log.warn({ err: errorMessage(error) }, 'failed to read the certificate');
      return POLL_MS;
    }
    return isRotating ? ROTATION_POLL_MS : POLL_MS;
  }

  async #load(): Promise<void> {
    const { nodeDir, onRenewed } = this.#options;
    const found = await stat(join(nodeDir, NODE_FILE.certificate)).catch(() => undefined);
    const identity =
      found && found.mtimeMs !== this.#modifiedMs ? await readNodeIdentity(nodeDir) : undefined;
    if (found !== undefined && identity !== undefined) {
      await onRenewed(identity);
      this.#modifiedMs = found.mtimeMs;
      this.#unreported = identityDigest(identity.tls);
    }
  }
}
