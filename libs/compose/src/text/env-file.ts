import { LimitError, type Budget } from '@skep/kernel/budget';

import { VALUE_SIZE, variablesBudget } from './limits.ts';
import { substitute, variablesIn } from './substitute.ts';

export interface EnvFileOptions {
  /** The name of the file, for errors. */
  readonly file: string;
  /** Shared by the files that count together. Default: {@link variablesBudget}. */
  readonly budget?: Budget;
  /** Looks up the variables that values refer to. */
  readonly valueOf: (name: string) => string | undefined;
  /** Used for a variable that neither `valueOf` nor an earlier line sets. */
  readonly fallback?: (name: string) => string | undefined;
  /** Takes values literally, including quotes, comment markers and dollar signs. */
  readonly isRaw?: boolean | undefined;
  /** Keeps dollar signs and backslashes, but removes quotes and comments. */
  readonly isLiteral?: boolean;
}

export interface EnvFile {
  /** A name without a value is included only if a variable of that name is set. */
  readonly values: ReadonlyMap<string, string>;
  /** Syntax errors. Their messages never quote a value. */
  readonly problems: readonly { readonly line: number; readonly message: string }[];
  /** The names of the variables that values refer to. */
  readonly variables: readonly string[];
  readonly unset: readonly UnsetVariable[];
}

/** An unset variable that changed the value of `key`. */
interface UnsetVariable {
  readonly variable: string;
  readonly key: string;
  readonly line: number;
}

const UNSET_MAX = 200;
const PROBLEMS_MAX = 100;

export const UNSET_SUMMARY =
  'unset variables were removed from values (put a value in single quotes to keep its $)';

export const unsetSubject = (file: string, { variable, key, line }: UnsetVariable): string =>
  `$${variable} in ${key} (${file}:${String(line)})`;

export const describeUnset = (file: string, unset: readonly UnsetVariable[]): string =>
  `${UNSET_SUMMARY}: ${unset.map((one) => unsetSubject(file, one)).join(', ')}`;

/**
 * Parses an env file as Compose does. Quoted values may span lines, and double quotes support escapes such as
 * `\n`. Variables are interpolated except in single quotes: from `valueOf` first, then from earlier lines.
 * @throws LimitError with the file and line.
 */
export function parseEnvFile(text: string, options: EnvFileOptions): EnvFile {
  const { file, valueOf, fallback, isRaw = false, isLiteral = false, budget = variablesBudget() } = options;
  const values = new Map<string, string>();
  const problems: { line: number; message: string }[] = [];
  const variables = new Set<string>();
  const unset: UnsetVariable[] = [];
  const resolve = (key: string, statement: Statement, line: number): string | undefined => {
    const { value } = statement;
    if (value === undefined) {
      variables.add(key);
      const inherited = valueOf(key);
      budget.spend(inherited?.length ?? 0);
      return inherited;
    }
    if (isLiteral || statement.isLiteral) {
      return isLiteral ? (statement.quoted ?? value) : value;
    }
    variablesIn(value).forEach((name) => variables.add(name));
    return substitute(value, {
      budget,
      valueOf: (name) => valueOf(name) ?? values.get(name) ?? fallback?.(name),
      onUnset: (variable) => {
        if (unset.length < UNSET_MAX) {
          unset.push({ variable, key, line });
        }
      },
    });
  };
  forEachStatement(text, { file, budget, isRaw }, (statement, line) => {
    const { name, problem } = statement;
    if (problem !== undefined && problems.length < PROBLEMS_MAX) {
      problems.push({ line, message: problem });
    }
    const found = name === undefined ? undefined : resolve(name, statement, line);
    if (name !== undefined && found !== undefined) {
      values.set(name, found);
    }
  });
  return { values, problems, variables: [...variables], unset };
}

/** Visits each statement, after it has paid for its text. Adds the file and line to a {@link LimitError}. */
function forEachStatement(
  text: string,
  { file, budget, isRaw }: { readonly file: string; readonly budget: Budget; readonly isRaw: boolean },
  visit: (statement: Statement, line: number) => void,
): void {
  let line = 1;
  let feed = endOfLine(text, 0);
  try {
    for (let position = text.startsWith('\uFEFF') ? 1 : 0; position < text.length;) {
      for (; feed < position; feed = endOfLine(text, feed + 1)) {
        line += 1;
      }
      const statement = isRaw ? rawAt(text, position) : statementAt(text, position, feed);
      const isBlank = statement.name === undefined && statement.problem === undefined;
      budget.spend(statement.end - position + (isBlank ? 0 : VALUE_SIZE));
      visit(statement, line);
      position = statement.end;
    }
  } catch (error: unknown) {
    throw error instanceof LimitError
      ? new LimitError(`${file}, line ${String(line)}: ${error.message}`)
      : error;
  }
}

/** A statement of an env file. */
export interface EnvEntry {
  readonly line: number;
  /** The text of the line, if it is not a statement. */
  readonly name: string;
  readonly value: string;
  /** `unset`: the value refers to a variable that no earlier line sets, so it is kept as written. */
  readonly problem?: 'syntax' | 'quote' | 'unset';
}

/**
 * Lists the statements of an env file for an editor. Unlike {@link parseEnvFile}, it never drops a line or a part of a value.
 * @throws LimitError with the line.
 */
export function listEnvFile(source: string): EnvEntry[] {
  const text = source.replaceAll(/\r\n?/g, '\n');
  const entries: EnvEntry[] = [];
  const values = new Map<string, string>();
  const budget = variablesBudget();
  forEachStatement(text, { file: '.env', budget, isRaw: false }, (statement, line) => {
    const { name, value, start, end, problem } = statement;
    if (name !== undefined && value !== undefined) {
      const entry = { line, name, ...expandEntry({ ...statement, value }, values, budget) };
      values.set(name, entry.value);
      entries.push(entry);
    } else if (name !== undefined || problem !== undefined) {
      entries.push({ line, name: text.slice(start, end).trim(), value: '', problem: 'syntax' });
    }
  });
  return entries;
}

function expandEntry(
  { value, isLiteral, problem }: Statement & { readonly value: string },
  values: ReadonlyMap<string, string>,
  budget: Budget,
): Pick<EnvEntry, 'value' | 'problem'> {
  if (isLiteral) {
    return problem === undefined ? { value } : { value, problem: 'quote' };
  }
  const unset: string[] = [];
  const expanded = substitute(value, {
    budget,
    valueOf: (name) => values.get(name),
    onUnset: (name) => unset.push(name),
  });
  return unset.length === 0 ? { value: expanded } : { value, problem: 'unset' };
}

interface Statement {
  readonly name?: string;
  readonly value?: string;
  /** The text between the quotes, with its escapes. */
  readonly quoted?: string;
  /** The value is not interpolated. */
  readonly isLiteral: boolean;
  readonly problem?: string;
  readonly start: number;
  readonly end: number;
}

const NAME = /(?:export[ \t]+)?([\p{L}\p{N}_.[\]-]+)[ \t]*(?:([=:])[ \t]*|(?=\r?\n|#|$))/uy;
const QUOTED = {
  '"': /"([^"\\]*(?:\\[\s\S][^"\\]*)*)"/y,
  "'": /'([^'\\]*(?:\\[\s\S][^'\\]*)*)'/y,
} as const;

/** `lineEnd` is the end of the line that contains `from`. */
function statementAt(text: string, from: number, lineEnd: number): Statement {
  const start = from + (/^\s*/.exec(text.slice(from, from + 4096))?.[0].length ?? 0);
  if (start !== from || text[start] === '#') {
    return { isLiteral: true, start, end: start === from ? lineEnd : start };
  }
  NAME.lastIndex = start;
  const match = NAME.exec(text);
  if (match === null) {
    const problem = 'expected KEY=value; a name may contain letters, digits and _ . -';
    return { isLiteral: true, problem, start, end: lineEnd };
  }
  const [, name = '', separator] = match;
  const valueStart = NAME.lastIndex;
  if (separator === undefined) {
    return { name, isLiteral: true, start, end: valueStart };
  }
  const quote = text[valueStart];
  if (quote === '"' || quote === "'") {
    const quoted = QUOTED[quote];
    quoted.lastIndex = valueStart;
    const inner = quoted.exec(text)?.[1];
    return inner === undefined
      ? {
          name,
          value: text.slice(valueStart, lineEnd).trimEnd(),
          isLiteral: true,
          start,
          end: lineEnd,
          problem: `the value of ${name} has no closing quote`,
        }
      : {
          name,
          start,
          end: quoted.lastIndex,
          quoted: inner,
          isLiteral: quote === "'",
          value: quote === "'" ? inner.replaceAll("\\'", "'") : withoutEscapes(inner),
        };
  }
  return {
    name,
    start,
    end: lineEnd,
    isLiteral: false,
    value: (text.slice(valueStart, lineEnd).split(' #', 1)[0] ?? '').trimEnd(),
  };
}

function rawAt(text: string, start: number): Statement {
  const end = endOfLine(text, start);
  const line = text.slice(start, end).replace(/^\s+|\r$/g, '');
  const after = { isLiteral: true, start, end: end + 1 };
  if (line === '' || line.startsWith('#')) {
    return after;
  }
  const split = line.indexOf('=');
  const name = split === -1 ? line.trimEnd() : line.slice(0, split);
  return name === '' || /\s/.test(name)
    ? { ...after, problem: 'expected KEY=value; a name cannot contain spaces' }
    : { ...after, name, ...(split === -1 ? {} : { value: line.slice(split + 1) }) };
}

function endOfLine(text: string, from: number): number {
  const feed = text.indexOf('\n', from);
  return feed === -1 ? text.length : feed;
}

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\u0007',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  // A literal dollar sign, escaped for interpolation.
  $: '$$',
};

function withoutEscapes(text: string): string {
  return text.replace(/\\([abfnrtv$"\\]|0[0-3][0-7]{2})/g, (_all, code: string) =>
    code.length > 1 ? String.fromCodePoint(Number.parseInt(code, 8)) : (ESCAPES[code] ?? code),
  );
}
