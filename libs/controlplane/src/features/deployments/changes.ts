import type { FieldChange } from '@skep/contract';
import { defined } from '@skep/kernel';
import type { Deployment, DeploymentChange } from '@skep/model';

import { isSafeChange, toText } from '../../cluster/audit/diff.ts';

export const CHANGES_MAX = 100;
const FIELDS_PER_OBJECT_MAX = 20;
const FIELDS_MAX = 100;
const TEXT_LENGTH_MAX = 200;
/** This label repeats the image. */
const IMAGE_LABEL_PATH = 'labels.com.docker.stack.image';

/** A change whose fields may still contain sensitive values. */
export interface RawChange extends Omit<DeploymentChange, 'fields' | 'omittedFields'> {
  readonly fields: readonly FieldChange[];
}

export function truncate(text: string, length = TEXT_LENGTH_MAX): string {
  return text.length <= length ? text : `${text.slice(0, length - 1).toWellFormed()}…`;
}

/** Returns the changes to store: without sensitive values, and with a size that does not depend on the stack. */
export function storedChanges(all: readonly RawChange[]): Pick<Deployment, 'changes' | 'omittedChanges'> {
  let remaining = FIELDS_MAX;
  const changes = all.slice(0, CHANGES_MAX).map((change) => {
    const fields = change.fields
      .filter(({ path }) => path !== IMAGE_LABEL_PATH)
      .flatMap(withoutSensitiveValues);
    const kept = fields.slice(0, Math.min(remaining, FIELDS_PER_OBJECT_MAX));
    remaining -= kept.length;
    return defined<DeploymentChange>({
      ...change,
      fields: kept.length === 0 ? undefined : kept,
      omittedFields: fields.length - kept.length || undefined,
    });
  });
  return defined({ changes, omittedChanges: all.length - changes.length || undefined });
}

function withoutSensitiveValues(change: FieldChange): NonNullable<DeploymentChange['fields']> {
  const { path, before, after } = change;
  if (path === 'task.container.env') {
    const entries = (list: unknown): Set<unknown> => new Set(Array.isArray(list) ? list : []);
    const [old, current] = [entries(before), entries(after)];
    const changed = [...old, ...current].filter((entry) => old.has(entry) !== current.has(entry));
    const names = new Set(changed.map((entry) => String(entry).replace(/=.*/s, '')));
    return [...names].sort().map((name) => ({ path: truncate(`${path}.${name}`) }));
  }
  const shown = (value: unknown): string | undefined =>
    value !== undefined && isSafeChange(change) ? truncate(toText(value)) : undefined;
  return [defined({ path: truncate(path), before: shown(before), after: shown(after) })];
}
