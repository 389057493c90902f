import type { AppliedEntry } from '@skep/store';
import type { StreamOpen } from '@skep/wire';

import type { ReadsState } from '../../consensus/state/state-access.ts';
import type { RetainedLogIndex } from '../dispatcher/nodes/retained-log-index.ts';
import type { AgentStream } from '../dispatcher/session/session-streams.ts';

export interface LeaderStreamPorts extends ReadsState {
  readonly retainedLogs: Pick<RetainedLogIndex, 'mayHave'>;
  openOnNode(nodeId: string, open: StreamOpen): AgentStream;
  onApplied(callback: (applied: AppliedEntry) => void): () => void;
  /** Subscribes to new agent sessions. Streams can be opened from the callback. */
  onSession(callback: (nodeId: string) => void): () => void;
}
