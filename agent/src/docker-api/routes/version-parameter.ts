import { SwarmError } from '@skep/kernel';

import type { Exchange } from '../http/exchange.ts';

/** Parses the `version` of an update: the `Version.Index` that the client last read. */
export function versionParameter(exchange: Exchange, kind: string): number {
  const text = exchange.query.get('version') ?? '';
  if (!/^\d{1,15}$/.test(text)) {
    throw new SwarmError('invalid_argument', `invalid ${kind} version '${text}': must be an integer`);
  }
  return Number(text);
}
