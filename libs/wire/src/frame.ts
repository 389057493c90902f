import type { z } from 'zod';

import { SwarmError, decodeCbor, encodeCbor } from '@skep/kernel';

/** Maximum frame size for both sides. Larger payloads are split into stream parts. */
export const FRAME_BYTES_MAX = 32 * 1024 * 1024;

/** Encodes a message for one WebSocket frame (canonical CBOR). */
export function encodeFrame(message: unknown): Uint8Array {
  return encodeCbor(message);
}

/**
 * Decodes and validates one frame.
 * @throws SwarmError `invalid_argument` naming the first invalid field, or `too_large` above the size limit.
 */
export function decodeFrame<S extends z.ZodType>(schema: S, bytes: Uint8Array): z.infer<S> {
  if (bytes.byteLength > FRAME_BYTES_MAX) {
    throw new SwarmError('too_large', `frame of ${String(bytes.byteLength)} bytes exceeds the size limit`);
  }
  return parseMessage(schema, decodeCbor(bytes));
}

/** Validates a decoded frame. @throws SwarmError as {@link decodeFrame}. */
export function parseMessage<S extends z.ZodType>(schema: S, message: unknown): z.infer<S> {
  const result = schema.safeParse(message);
  if (!result.success) {
    const issue = result.error.issues[0];
    throw new SwarmError(
      'invalid_argument',
      `frame refused: ${issue?.path.join('.') ?? ''}: ${issue?.message ?? 'unknown form'}`,
      { cause: result.error },
    );
  }
  return result.data;
}
