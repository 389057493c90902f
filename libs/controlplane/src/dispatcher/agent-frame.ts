import { errorMessage } from '@skep/kernel';
import { AgentMessage, decodeFrame, encodeFrame } from '@skep/wire';
import type { Logger } from 'pino';

import type { Channel } from '../transport/channel.ts';

const HEARTBEAT = { t: 'heartbeat' } as const satisfies AgentMessage;
/** What is heard from every node all the time is known by its bytes. */
const HEARTBEAT_FRAME = Buffer.from(encodeFrame(HEARTBEAT));

/** What an agent says; undefined when it cannot be understood, and then its connection is closed with the reason. */
export function readAgentFrame(channel: Channel, frame: Uint8Array, log: Logger): AgentMessage | undefined {
  if (HEARTBEAT_FRAME.equals(frame)) {
    return HEARTBEAT;
  }
  try {
    return decodeFrame(AgentMessage, frame);
  } catch (error) {
    log.warn({ nodeId: channel.peer?.nodeId, err: errorMessage(error) }, 'rejected a frame from an agent');
    channel.close(1008, errorMessage(error).slice(0, 100));
    return undefined;
  }
}
