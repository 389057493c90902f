import type { SourceLocation } from '../diagnostics/diagnostics.ts';
import { asMap } from '../tree/merge.ts';
import { keyValues } from './scalars.ts';
import { withStructure, type Shape } from './shapes.ts';

export interface EnvironmentValue {
  readonly text: string | null;
  readonly place: SourceLocation;
}

export type EnvironmentValues = ReadonlyMap<string, EnvironmentValue>;

const readEnvironment: Shape<EnvironmentValues> = (cursor, report) => {
  const entries = asMap(cursor.tree, 'byKey').entries;
  const values = keyValues(cursor, report) ?? new Map<string, string | null>();
  return new Map(
    [...values].map(([name, value]) => [
      name,
      { text: value, place: entries.get(name)?.keyPlace ?? cursor.tree.place },
    ]),
  );
};

export const environment = withStructure(readEnvironment, keyValues.inside);
