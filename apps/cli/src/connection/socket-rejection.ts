import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';

import { ERROR_CODES, SwarmError, isRecord, tryParseJson } from '@skep/kernel';

/** Converts the response to a rejected WebSocket upgrade to an error with the manager's code and message. */
export async function socketRejection(response: IncomingMessage): Promise<SwarmError> {
  const body = tryParseJson(await text(response).catch(() => ''));
  const { code, detail } = isRecord(body) ? body : {};
  return new SwarmError(
    ERROR_CODES.find((known) => known === code) ?? 'unavailable',
    typeof detail === 'string' ? detail : `the manager responded with HTTP ${String(response.statusCode)}`,
  );
}
