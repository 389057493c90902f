import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { z } from 'zod';

import { SwarmError } from '@skep/kernel';
import type { StoredState } from '@skep/raft';

import { writeFileDurably } from '../wal/durable-file.ts';

const FILE_NAME = 'member.json';

const memberFileSchema = z.strictObject({
  version: z.literal(1),
  raftId: z.int().positive(),
  nodeId: z.string(),
  clusterId: z.string(),
  /** Whom to talk to before the log says who is in the group. */
  peers: z.array(z.strictObject({ raftId: z.int().positive(), nodeId: z.string(), addr: z.string() })),
  /** When the group was begun anew, by a forced recovery or from a backup: of two groups the newer one counts. */
  begunMs: z.int().nonnegative().optional(),
});

/** Who this member is in its group; written once, before it takes part. */
export type MemberFile = z.infer<typeof memberFileSchema>;

/** @throws SwarmError `data_loss` when the file is damaged. */
export function readMemberFile(dataDir: string): MemberFile | undefined {
  const path = join(dataDir, FILE_NAME);
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') {
      return undefined;
    }
    throw error;
  }
  const parsed = memberFileSchema.safeParse(parseJson(text));
  if (!parsed.success) {
    throw new SwarmError(
      'data_loss',
      `${path} is corrupt; restore a copy, or remove this manager and join it again`,
    );
  }
  return parsed.data;
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

export function writeMemberFile(dataDir: string, file: MemberFile): void {
  writeFileDurably(join(dataDir, FILE_NAME), [Buffer.from(`${JSON.stringify(file, null, 2)}\n`)]);
}

/** Whether a member has nothing of its group's log yet. */
export function isNewMember({ entries, snapshot }: StoredState): boolean {
  return entries.length === 0 && snapshot === undefined;
}

/** The group that this member is in was begun anew. */
export function noteBegunAnew(dataDir: string, begunMs: number): void {
  const file = readMemberFile(dataDir);
  if (file !== undefined) {
    writeMemberFile(dataDir, { ...file, begunMs });
  }
}
