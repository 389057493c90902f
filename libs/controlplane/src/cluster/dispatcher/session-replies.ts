import { SESSION_LEVEL } from '@skep/model';
import type { ReadTx } from '@skep/store';
import { SESSION_PROTOCOL_VERSION, type ManagerAddress, type ManagerMessage } from '@skep/wire';

import { heartbeatMs } from './nodes/node-status.ts';
import type { AgentSession } from './session/agent-session.ts';

export function sendWelcome(tx: ReadTx, session: AgentSession, managers: readonly ManagerAddress[]): void {
  const cluster = tx.cluster();
  session.recordManagers(managers);
  session.post({
    t: 'welcome',
    v: SESSION_PROTOCOL_VERSION,
    sessionId: session.sessionId,
    nodeId: session.nodeId,
    role: session.certificateRole,
    heartbeatMs: heartbeatMs(tx),
    managers: [...managers],
    dataPathPort: cluster?.dataPathPort ?? 4789,
    cluster: { id: cluster?.id ?? '', name: cluster?.spec.name ?? 'default' },
    level: SESSION_LEVEL,
  });
}

/** Points an agent to the leader, if there is one. */
export function leaderReply(
  t: 'leader' | 'notLeader',
  managers: readonly ManagerAddress[],
  leaderAddr: string | undefined,
): ManagerMessage {
  return { t, ...(leaderAddr === undefined ? {} : { leaderAddr }), managers: [...managers] };
}
