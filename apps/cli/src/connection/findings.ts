import type { CallInput, Client, FindingView, ResponseOf } from '@skep/contract';
import { defined } from '@skep/kernel';

import { languageHeader } from '../terminal/locale.ts';

export type Health = Pick<ResponseOf<'listFindings'>, 'items' | 'checks' | 'isFrozen'>;

export type FindingFilter = NonNullable<CallInput<'listFindings'>['query']>;

/** Returns the findings, most severe first. */
export function readFindings(
  client: Client,
  query: FindingFilter = {},
  signal?: AbortSignal,
): Promise<Health> {
  return client.call('listFindings', { query, headers: languageHeader(), ...defined({ signal }) });
}

/** A severity from a later version counts as a failure. */
export const isFailure = ({ severity }: FindingView): boolean =>
  severity !== 'info' && severity !== 'unknown';

/** Returns the headline for a place that does not name the subject. Those of services and stacks omit their name. */
export function namedHeadline({ subject: { kind, name }, headline }: FindingView): string {
  return kind === 'service' || kind === 'stack' ? `${name}: ${headline}` : headline;
}
