// The fields that peers of the previous release reject, because their schemas are strict. No other module knows them.
// Empty the two conversions when `SESSION_LEVEL_MIN` rises.
import { PREVIOUS_RELEASE, SESSION_LEVEL } from '@skep/model';

import type { AssignmentChange } from './assignments.ts';
import { encodeFrame } from './frame.ts';
import type { AgentMessage } from './session.ts';

/** Whether the other end of a session, which has reported `level`, needs the conversions of this module. */
export const isPreviousRelease = (level: number): boolean => level < SESSION_LEVEL;

/** Converts a message for a leader of the previous release. */
export function forPreviousLeader(message: AgentMessage): AgentMessage {
  if (message.t !== 'status') {
    return message;
  }
  const updates = message.updates.map((update) => ({ ...update, status: omit(update.status, 'localData') }));
  return { ...message, updates };
}

/**
 * Converts an assignment for an agent of the previous release. A quarantine still blocks outbound traffic there, through
 * the empty lists of its policy. Peers with encrypted links drop what such an agent sends in plain text.
 */
export function forPreviousAgent(change: AssignmentChange): AssignmentChange {
  if (change.op === 'remove') {
    return change;
  }
  switch (change.kind) {
    case 'task': {
      const task = omit(change.value, 'egress');
      return { ...change, value: { ...task, status: omit(task.status, 'localData') } };
    }
    case 'peer':
      return { ...change, value: omit(change.value, 'hasEncryptedLinks') };
    case 'portSettings':
      return { ...change, value: omit(change.value, 'hasEncryptedLinks') };
    case 'policy':
      return { ...change, value: omit(change.value, 'isQuarantined') };
    default:
      return change;
  }
}

export const UNSUPPORTED_AGENT: string = `the managers require Skep ${PREVIOUS_RELEASE} or later on every node: stop Skep on this node, install the new version and start it`;

/**
 * Returns the frame that rejects the session of an agent before the previous release. Such an agent ignores close reasons,
 * but logs the name of an unknown field. It then reconnects, and keeps its containers and its identity.
 */
export const unsupportedAgentFrame = (): Uint8Array =>
  encodeFrame({ t: 'heartbeatAck', [UNSUPPORTED_AGENT]: true });

function omit<T extends object, K extends keyof T>(value: T, key: K): Omit<T, K> {
  const { [key]: _omitted, ...rest } = value;
  return rest;
}
