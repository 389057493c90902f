import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { pollUntil } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';
import { RAFT_FILE, identityDigest } from '@skep/wire';

import type { NodeTls } from '../../cluster/identity-store.ts';

/** Longer than the manager's poll interval outside a rotation. */
const LOAD_TIMEOUT_MS = 10_000;

/** @throws SwarmError `failed_precondition` if the manager on this host does not load the identity in time. */
export async function waitForManagerToLoad(raftDir: string, tls: NodeTls): Promise<void> {
  const path = join(raftDir, RAFT_FILE.loadedIdentity);
  const digest = identityDigest(tls);
  const isLoaded = async (): Promise<boolean> => (await readFile(path, 'utf8').catch(() => '')) === digest;
  if (!(await pollUntil(isLoaded, { timeoutMs: LOAD_TIMEOUT_MS, intervalMs: 50 }))) {
    throw new SwarmError(
      'failed_precondition',
      'the manager on this host has not loaded the new certificates; run "swarm info" there, and "swarm unlock" if it is locked',
    );
  }
}
