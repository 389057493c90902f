// Until the migration, the state holds each object in today's form, and remembers the form that the other managers have.
import { MANAGER_LEVEL } from '@skep/model';

import { deepFreeze } from '../freeze.ts';
import type { Kind } from '../objects.ts';
import type { AnyObject } from '../state.ts';
import { MIGRATIONS } from './index.ts';
import type { Migration } from './migration.ts';

/** The level of the releases up to 0.4.0. Their entries and snapshots have the format number 1. */
const FIRST_LEVEL = 8;

export const formatOfLevel = (level: number): number => (level === FIRST_LEVEL ? 1 : level);

/** Returns undefined for a format that this version cannot read. */
export function levelOfFormat(format: unknown): number | undefined {
  return format === 1 ? FIRST_LEVEL : MIGRATIONS.find(({ level }) => level === format)?.level;
}

const storedForms = new WeakMap<object, AnyObject>();

/** Returns the form that entries change and snapshots contain. */
export function storedFormOf<T extends AnyObject>(object: T): T {
  return (storedForms.get(object) as T | undefined) ?? object;
}

export function convertOnce({ steps }: Migration, kind: Kind, object: AnyObject): AnyObject {
  return steps.reduce((current, { convert }) => {
    const change = convert?.[kind] as ((each: AnyObject) => AnyObject) | undefined;
    return change?.(current) ?? current;
  }, object);
}

/** Returns today's form of an object that is stored at `level`. */
export function currentFormOf(level: number, kind: Kind, stored: AnyObject): AnyObject {
  if (level === MANAGER_LEVEL) {
    return stored;
  }
  const current = MIGRATIONS.filter((migration) => migration.level > level).reduce(
    (object, migration) => convertOnce(migration, kind, object),
    stored,
  );
  if (current !== stored) {
    storedForms.set(deepFreeze(current), stored);
  }
  return current;
}
