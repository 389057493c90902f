import { SwarmError, tryParseJson } from '@skep/kernel';
import type { z } from 'zod';

import { isNewerValue } from './newer-values.ts';

/**
 * Validates data from another process, and returns it unchanged. It may contain keys, enum values and union members of a
 * newer version. `what` names the data in the error, as in "response from the leader".
 * @throws SwarmError `data_loss` if a required field is missing or has another type.
 */
export function checkMessage<T>(schema: z.ZodType<T>, value: unknown, what: string): T {
  const issue = schema
    .safeParse(value, { reportInput: true })
    .error?.issues.find((each) => !isNewerValue(each));
  if (issue !== undefined) {
    const reason = `${issue.path.join('.')} ${issue.message}`;
    throw new SwarmError('data_loss', `invalid ${what}: ${reason.trimStart()}`);
  }
  return value as T;
}

/** Like {@link checkMessage}, for JSON text. */
export function parseMessage<T>(schema: z.ZodType<T>, json: string | Uint8Array, what: string): T {
  const value = tryParseJson(typeof json === 'string' ? json : new TextDecoder().decode(json));
  if (value === undefined) {
    throw new SwarmError('data_loss', `invalid ${what}: it is not JSON`);
  }
  return checkMessage(schema, value, what);
}
