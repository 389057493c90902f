import { join } from 'node:path';

import { readTextIfPresent } from '@skep/io/fs';
import { z } from 'zod';

import { SwarmError, tryParseJson } from '@skep/kernel';
import type { StoredState } from '@skep/raft';

import { writeFileDurably } from '../../wal/durable-file.ts';

const FILE_NAME = 'member.json';

const memberFileSchema = z.strictObject({
  version: z.literal(1),
  raftId: z.int().positive(),
  nodeId: z.string(),
  clusterId: z.string(),
  /** The initial peers, used until the log provides the membership. */
  peers: z.array(z.strictObject({ raftId: z.int().positive(), nodeId: z.string(), addr: z.string() })),
  /** The cluster epoch: the time of the last forced recovery or restore. Of two groups, the later epoch wins. */
  begunMs: z.int().nonnegative().optional(),
});

/** The identity of this member in its Raft group. It is written before the member participates. */
export type MemberFile = z.infer<typeof memberFileSchema>;

/** @throws SwarmError `data_loss` when the file is damaged. */
export function readMemberFile(dataDir: string): MemberFile | undefined {
  const path = join(dataDir, FILE_NAME);
  const text = readTextIfPresent(path);
  if (text === undefined) {
    return undefined;
  }
  const parsed = memberFileSchema.safeParse(tryParseJson(text));
  if (!parsed.success) {
    throw new SwarmError(
      'data_loss',
      `${path} is corrupt; restore a copy, or remove this manager and join it again`,
    );
  }
  return parsed.data;
}

export function writeMemberFile(dataDir: string, file: MemberFile): void {
  writeFileDurably(join(dataDir, FILE_NAME), [Buffer.from(`${JSON.stringify(file, null, 2)}\n`)]);
}

/** Whether a member has neither log entries nor a snapshot. */
export function isNewMember({ entries, snapshot }: StoredState): boolean {
  return entries.length === 0 && snapshot === undefined;
}

export function saveClusterEpoch(dataDir: string, epochMs: number): void {
  const file = readMemberFile(dataDir);
  if (file !== undefined) {
    writeMemberFile(dataDir, { ...file, begunMs: epochMs });
  }
}
