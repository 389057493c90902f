import { SwarmError, fromErrorRecord, toErrorRecord } from '@skep/kernel';
import { ErrorRecordSchema } from '@skep/wire';

/*
 * The target of a move sends these requests to the source, below `/volumes/v1/<transfer id>/<volume>/`:
 *
 * - `GET changes`: the tree records from the base tree to the volume. 409: the source has no catalog of that base.
 * - `PUT catalog`: one part of the target's catalog. Parts are small enough for the request timeout of the server.
 */
export const PATH_PREFIX = '/volumes/v1/';
export const CATALOG_PART_BYTES = 1024 * 1024;
export const KEY_BYTES = 16;
export const STATUS_OTHER_BASE = 409;

export const HEADERS = {
  base: 'skep-base-digest',
  key: 'skep-key',
  offset: 'skep-offset',
  /** `true` if a final pass will follow these changes. */
  live: 'skep-live-pass',
  /** A header, or a trailer if the response had already started. */
  error: 'skep-error',
} as const;

const MESSAGE_CHARS_MAX = 1_000;

export function encodeError(error: unknown): string {
  const { code, message, temporary } = toErrorRecord(error);
  const record = { code, message: message.slice(0, MESSAGE_CHARS_MAX), temporary };
  return Buffer.from(JSON.stringify(record)).toString('base64');
}

/** Returns undefined if the header is absent. */
export function decodeError(header: string | string[] | undefined): SwarmError | undefined {
  if (typeof header !== 'string') {
    return undefined;
  }
  try {
    const { code, message, temporary } = ErrorRecordSchema.parse(
      JSON.parse(Buffer.from(header, 'base64').toString()),
    );
    return fromErrorRecord({ code, message: `source node: ${message}`, temporary });
  } catch (cause) {
    return new SwarmError('unavailable', 'the source node reported an unknown error', { cause });
  }
}
