import { SwarmError } from '@skep/kernel';

import { splitPair } from '../flags/parse.ts';

/** Converts filters to query parameters: `name=web` becomes `{name: ['web']}`. */
export function toQuery(
  filters: readonly string[] | undefined,
  keys: readonly string[],
): Record<string, string[]> {
  const query: Record<string, string[]> = {};
  for (const filter of filters ?? []) {
    const [key, value] = splitPair(filter);
    if (value === undefined || !keys.includes(key)) {
      throw new SwarmError(
        'invalid_argument',
        `invalid --filter "${filter}"; use ${keys.map((each) => `${each}=`).join(', ')}`,
      );
    }
    query[key] = [...(query[key] ?? []), value];
  }
  return query;
}
