import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { SwarmError, stringAt, tryParseJson } from '@skep/kernel';
import { EMPTY_MEMBERSHIP } from '@skep/raft';
import type { Store } from '@skep/store';

import { DataKeys } from '../../consensus/wal/data-key.ts';
import { ensureDirectory, writeFileDurably } from '../../consensus/wal/durable-file.ts';
import { SnapshotStore } from '../../consensus/wal/snapshot-file.ts';

const FOLDER = 'diverged';
const REPORT = 'report.json';

export interface Divergence {
  readonly raftDir: string;
  readonly keyEncryptionKey: Uint8Array | undefined;
  readonly nodeId: string;
  readonly logIndex: number;
  readonly ownDigest: string | undefined;
  readonly digestOfOthers: string;
  readonly atMs: number;
}

/**
 * Saves a report with the digest of each table, and the complete state as an encrypted snapshot. The report prevents a
 * restart, which also preserves the Raft log.
 */
export async function saveDiagnostics(divergence: Divergence, store: Store): Promise<SwarmError> {
  const folder = join(divergence.raftDir, FOLDER);
  ensureDirectory(folder);
  const keys = DataKeys.openOrCreate(divergence.raftDir, divergence.keyEncryptionKey);
  const meta = { logIndex: store.logIndex, term: 0, membership: EMPTY_MEMBERSHIP };
  await new SnapshotStore(folder, keys).save({ meta, data: store.snapshot() });
  const { nodeId, logIndex, ownDigest, digestOfOthers, atMs } = divergence;
  const report = {
    version: 1,
    nodeId,
    logIndex,
    ownDigest,
    digestOfOthers,
    at: new Date(atMs).toISOString(),
    state: { logIndex: store.logIndex, digest: store.digest(), tables: store.tableDigests() },
    message: messageOf(divergence),
  };
  writeFileDurably(join(folder, REPORT), [Buffer.from(`${JSON.stringify(report, null, 2)}\n`)]);
  return divergedError(report.message);
}

/** @throws SwarmError `data_loss` if this manager was stopped because its state diverged. */
export function assertNotDiverged(raftDir: string): void {
  const path = join(raftDir, FOLDER, REPORT);
  if (existsSync(path)) {
    const message = stringAt(tryParseJson(readFileSync(path, 'utf8')), 'message');
    throw divergedError(message ?? `the state of this manager has diverged; see ${path}`);
  }
}

function divergedError(message: string): SwarmError {
  return new SwarmError('data_loss', message);
}

function messageOf({ raftDir, nodeId, logIndex }: Divergence): string {
  const folder = join(raftDir, FOLDER);
  return (
    `this manager has stopped because its state diverged from the other managers at log index ${String(logIndex)}. ` +
    `No cluster data is lost: the other managers keep running. Diagnostics are in ${folder} (${REPORT} and the state), and the Raft log is in ` +
    `${join(raftDir, 'wal')}; keep a copy for a bug report. To make this host a manager again, run ` +
    `"swarm node rm --force ${nodeId}" on another manager and "swarm leave --force" on this host, then join with a manager token`
  );
}
