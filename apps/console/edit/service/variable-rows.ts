import type { EnvEntry } from '@skep/compose/env-file';

import { splitPair } from './option-text.ts';

/** An environment variable in the service form. `line` and `problem` describe an imported row until it is edited. */
export interface VariableRow extends Partial<EnvEntry> {
  readonly name: string;
  readonly value: string;
  /** The spec has the name without `=`. */
  readonly isBare?: true;
}

export interface VariableError {
  readonly code: 'envName' | 'envTwice' | 'envSyntax' | 'envQuote';
  readonly detail: string;
}

const isBlank = ({ name, value }: VariableRow): boolean => name.trim() === '' && value === '';

export function variableRowOf(entry: string): VariableRow {
  const [name, value] = splitPair(entry);
  return entry.includes('=') ? { name, value } : { name, value, isBare: true };
}

export function envOfRows(rows: readonly VariableRow[]): string[] {
  return rows
    .filter((row) => !isBlank(row))
    .map(({ name, value, isBare }) => (isBare ? name : `${name.trim()}=${value}`));
}

/** Returns the error of each row, if it has one. */
export function variableErrors(rows: readonly VariableRow[]): (VariableError | undefined)[] {
  const names = rows.map(({ name }) => name.trim());
  return rows.map((row, index) => {
    const name = row.name.trim();
    if (row.problem === 'syntax' || row.problem === 'quote') {
      return { code: row.problem === 'syntax' ? 'envSyntax' : 'envQuote', detail: String(row.line) };
    }
    if (!/^[^\s=]+$/.test(name)) {
      return isBlank(row) ? undefined : { code: 'envName', detail: '' };
    }
    return names.indexOf(name) < index ? { code: 'envTwice', detail: name } : undefined;
  });
}

/** Adds the entries of an env file. As in Compose, a later entry replaces an earlier one of the same name. */
export function withEntries(
  rows: readonly VariableRow[],
  entries: readonly EnvEntry[],
): readonly VariableRow[] {
  const result = rows.filter((row) => !isBlank(row));
  for (const entry of entries) {
    const { name, value, problem } = entry;
    const index = problem === 'syntax' ? -1 : result.findIndex((row) => row.name.trim() === name);
    result[index === -1 ? result.length : index] = problem === undefined ? { name, value } : entry;
  }
  return result;
}
