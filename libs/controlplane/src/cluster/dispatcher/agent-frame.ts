import { errorMessage } from '@skep/kernel';
import { AgentMessage, decodeFrame, encodeFrame } from '@skep/wire';
import type { Logger } from 'pino';

import type { Channel } from '../../transport/channel.ts';

const HEARTBEAT = { t: 'heartbeat' } as const satisfies AgentMessage;
/** Heartbeats are the most frequent frames, so they are matched without decoding. */
const HEARTBEAT_FRAME = Buffer.from(encodeFrame(HEARTBEAT));

/** Decodes a frame from an agent. For an invalid frame, closes the connection and returns undefined. */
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
