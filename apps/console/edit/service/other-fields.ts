import { isRecord } from '@skep/kernel/json';

import type { Patch } from '../changes/patch.ts';
import { FIELD_PATHS } from './field-paths.ts';

/** The paths that have a form field, and those that only the manager sets. */
const EXCLUDED: ReadonlySet<string> = new Set([
  ...FIELD_PATHS.map(([path]) => path),
  'task.forceUpdate',
  'task.runtime',
  'hasNetworksBeside',
]);

function remainderOf(value: Patch, prefix: string): Patch {
  const entries = Object.entries(value).flatMap(([key, inner]): [string, unknown][] => {
    if (EXCLUDED.has(prefix + key)) {
      return [];
    }
    const rest = isRecord(inner) ? remainderOf(inner, `${prefix}${key}.`) : inner;
    return isRecord(rest) && Object.keys(rest).length === 0 ? [] : [[key, rest]];
  });
  return Object.fromEntries(entries);
}

/** Returns the JSON of the parts of a spec that have no form field, or an empty string if there are none. */
export function otherFieldsText(spec: Patch): string {
  const rest = remainderOf(spec, '');
  return Object.keys(rest).length === 0 ? '' : JSON.stringify(rest, null, 2);
}

/** Returns the first path in `value` that would replace the value of a form field. */
function excludedPathIn(value: Patch, prefix: string): string | undefined {
  return Object.entries(value)
    .map(([key, inner]) => {
      const path = prefix + key;
      if (isRecord(inner) && !EXCLUDED.has(path)) {
        return excludedPathIn(inner, `${path}.`);
      }
      return [...EXCLUDED].some((each) => `${each}.`.startsWith(`${path}.`)) ? path : undefined;
    })
    .find((path) => path !== undefined);
}

type Parsed = { readonly value: Patch } | { readonly code: 'json' | 'ownField'; readonly detail: string };

export function parseOtherFields(text: string): Parsed {
  let value: unknown;
  try {
    value = text.trim() === '' ? {} : JSON.parse(text);
  } catch {
    return { code: 'json', detail: '' };
  }
  if (!isRecord(value)) {
    return { code: 'json', detail: '' };
  }
  const path = excludedPathIn(value, '');
  return path === undefined ? { value } : { code: 'ownField', detail: path };
}
