import { SESSION_LEVEL, SESSION_LEVEL_MIN } from '@skep/model';
import type { ReadTx } from '@skep/store';
import { SESSION_PROTOCOL_VERSION, type ManagerAddress, type ManagerMessage } from '@skep/wire';

import type { DispatcherPorts } from './dispatcher-ports.ts';
import { heartbeatMs } from './nodes/node-status.ts';
import type { AgentSession } from './session/agent-session.ts';

export function sendWelcome(tx: ReadTx, session: AgentSession, ports: DispatcherPorts): void {
  const managers = ports.managers();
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
    // Until the migration, agents must report nothing that managers of the previous release could not pass on.
    level: ports.isMigrated?.() === false ? SESSION_LEVEL_MIN : SESSION_LEVEL,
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
