import { readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { RAFT_FILE, RemovalMark } from '@skep/wire';
import type { Logger } from 'pino';

/**
 * Removes the Raft log of a demoted manager. If the cluster continued without this manager while it was the last
 * leader, its log may hold unreplicated changes, so it is renamed instead.
 */
export async function retireRaftLog(raftDir: string, log: Pick<Logger, 'warn'>): Promise<void> {
  const archive = `${raftDir}.left-behind`;
  if (await mayHaveUnreplicatedEntries(raftDir)) {
    await rm(archive, { recursive: true, force: true });
    await rename(raftDir, archive);
    log.warn(
      { kept: archive },
      'the cluster continued without this manager; kept its Raft log, which may contain unreplicated changes',
    );
  } else {
    await rm(raftDir, { recursive: true, force: true });
  }
}

async function mayHaveUnreplicatedEntries(raftDir: string): Promise<boolean> {
  try {
    const text = await readFile(join(raftDir, RAFT_FILE.removed), 'utf8');
    return RemovalMark.parse(JSON.parse(text)).isLastLeader;
  } catch {
    return false;
  }
}
