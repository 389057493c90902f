import type { RaftNode } from '@skep/raft';

/** Read-only view of a member's log for checkers. */
export interface LogView {
  readonly raftId: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  termAt(logIndex: number): number | undefined;
}

export function viewOf(node: RaftNode): LogView {
  const { firstIndex, lastIndex, raftId } = node.status();
  return { raftId, firstIndex, lastIndex, termAt: (logIndex) => node.termAt(logIndex) };
}
