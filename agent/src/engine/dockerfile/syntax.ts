import { memoizeByObject, tryParseJson } from '@skep/kernel';

import { invalid, parseError, withLines, type LineRange } from './errors.ts';

export interface Heredoc {
  /** The word that opens it, such as `<<-"EOF"`. */
  readonly marker: string;
  readonly name: string;
  /** The lines as written. */
  readonly raw: string;
  /** The lines without the leading tabs that `<<-` removes. */
  readonly content: string;
  readonly isQuoted: boolean;
}

/** An instruction with its continuation lines joined, before its arguments are interpreted. */
export interface Statement {
  /** In upper case. */
  readonly keyword: string;
  /** Without the leading dashes and without quotes. */
  readonly flags: readonly string[];
  readonly rest: string;
  readonly heredocs: readonly Heredoc[];
  readonly text: string;
  readonly lines: LineRange;
  readonly escape: string;
}

export const DIRECTIVE = /^\s*#\s*(syntax|escape|check)\s*=\s*(\S.*)$/i;
const LINE_LENGTH_MAX = 65_535;
const STATEMENTS_MAX = 10_000;

/** Splits a Dockerfile into statements. @throws SwarmError `invalid_argument` */
export function splitStatements(dockerfile: string): readonly Statement[] {
  const rawLines = dockerfile.replace(/^\uFEFF/, '').split(/(?<=\n)/);
  const lines = rawLines.map((line) => line.replace(/\r?\n?$/, ''));
  const long = lines.findIndex((line) => line.length > LINE_LENGTH_MAX) + 1;
  if (long > 0) {
    const message = `dockerfile line greater than max allowed size of ${LINE_LENGTH_MAX}`;
    throw withLines(invalid(message), [long, long]);
  }
  const escape = escapeDirective(lines);
  const statements: Statement[] = [];
  for (let next = 0; next < lines.length;) {
    const first = next + 1;
    const { text, end } = joinLines(lines, next, escape);
    next = end;
    if (text === '') {
      continue;
    }
    const head = splitHead(text);
    const heredocs: Heredoc[] = [];
    for (const marker of heredocMarkers(head)) {
      const found = readHeredoc(marker, { rawLines, lines, start: next });
      if (found !== undefined) {
        heredocs.push(found.heredoc);
        next = found.end;
      } else if (!/^\d*<<-?\s/.test(marker)) {
        // With a blank and no terminator, it is the shift operator of `$((1 << 2))`.
        throw withLines(invalid('unterminated heredoc'), [first, lines.length]);
      }
    }
    if (statements.push({ ...head, heredocs, text, lines: [first, next], escape }) > STATEMENTS_MAX) {
      throw withLines(invalid(`the Dockerfile has more than ${STATEMENTS_MAX} instructions`), [first, next]);
    }
  }
  return statements;
}

function escapeDirective(lines: readonly string[]): string {
  const directives = new Map<string, string>();
  for (const [index, line] of lines.entries()) {
    const [, written, rest = ''] = DIRECTIVE.exec(line) ?? [];
    if (written === undefined) {
      break;
    }
    const [name, value, at] = [written.toLowerCase(), rest.trim(), [index + 1, index + 1] as const];
    if (directives.has(name)) {
      throw parseError(invalid(`only one ${name} parser directive can be used`), at);
    }
    if (name === 'escape' && value !== '`' && value !== '\\') {
      throw parseError(invalid(`invalid escape token '${value}' does not match \` or \\`), at);
    }
    directives.set(name, value);
  }
  return directives.get('escape') ?? '\\';
}

function joinLines(lines: readonly string[], start: number, escape: string): { text: string; end: number } {
  let text = '';
  for (let at = start; at < lines.length; at += 1) {
    const line = (lines[at] ?? '').trimEnd();
    if (line === '' || line.trimStart().startsWith('#')) {
      if (at === start) {
        return { text, end: at + 1 };
      }
    } else if (line.endsWith(escape) && !line.endsWith(escape.repeat(2))) {
      text += line.slice(0, -1);
    } else {
      return { text: `${text}${line}`.trim(), end: at + 1 };
    }
  }
  return { text: text.trim(), end: lines.length };
}

/** Returns the first word and the trimmed remainder. */
export function splitFirst(text: string): readonly [string, string] {
  const blank = text.search(/\s/);
  return blank === -1 ? [text, ''] : [text.slice(0, blank), text.slice(blank).trim()];
}

type Head = Pick<Statement, 'keyword' | 'flags' | 'rest'>;

export function splitHead(text: string): Head {
  const [keyword, args] = splitFirst(text);
  const flags: string[] = [];
  let rest = args;
  for (const word of splitWords(args)) {
    if (!word.startsWith('--')) {
      break;
    }
    rest = rest.slice(word.length).trimStart();
    if (word === '--') {
      break;
    }
    flags.push(unquote(word.slice(2)));
  }
  return { keyword: keyword.toUpperCase(), flags, rest };
}

/** Splits at blanks that are neither quoted nor escaped. The words keep their quotes. */
export function splitWords(text: string, escape = '\\'): readonly string[] {
  const word =
    escape === '`'
      ? /(?:`.?|"(?:`.?|[^"`])*"?|'[^']*'?|[^\s`"']+)+/gs
      : /(?:\\.?|"(?:\\.?|[^"\\])*"?|'[^']*'?|[^\s\\"']+)+/gs;
  return text.match(word) ?? [];
}

function unquote(word: string): string {
  return word.replaceAll(/\\.|"(?:\\.|[^"\\])*"|'[^']*'/gs, (part) =>
    (part.startsWith('\\') ? part : part.slice(1, -1)).replaceAll(/\\(.)/gs, '$1'),
  );
}

/** Returns the value of a JSON array, or undefined for any other text. */
export function jsonArray(text: string): readonly unknown[] | undefined {
  return text.startsWith('[') ? (tryParseJson(text) as unknown[] | undefined) : undefined;
}

function heredocMarkers(head: Head): readonly string[] {
  const { keyword, rest } = head.keyword === 'ONBUILD' ? splitHead(head.rest) : head;
  if (!['RUN', 'COPY', 'ADD'].includes(keyword) || jsonArray(rest) !== undefined) {
    return [];
  }
  const words = splitWords(rest);
  return words
    .map((word, index) => (/^\d*<<-?$/.test(word) ? `${word} ${words[index + 1] ?? '<'}` : word))
    .filter((word) => /^\d*<<[^<]+$/.test(word));
}

const withoutTabs = (text: string): string => text.replaceAll(/^\t+/gm, '');

/** The last index of each line, so that a missing terminator takes no search. */
const lastIndexes = memoizeByObject((lines: readonly string[]) => ({
  asWritten: new Map(lines.map((line, index) => [line, index])),
  withoutTabs: new Map(lines.map((line, index) => [withoutTabs(line), index])),
}));

function readHeredoc(
  marker: string,
  from: { readonly rawLines: readonly string[]; readonly lines: readonly string[]; readonly start: number },
): { readonly heredoc: Heredoc; readonly end: number } | undefined {
  const written = marker.replace(/^\d*<<-?\s*/, '');
  const name = unquote(written);
  const stripsTabs = /^\d*<<-/.test(marker);
  const strip = (text: string): string => (stripsTabs ? withoutTabs(text) : text);
  if ((lastIndexes(from.lines)[stripsTabs ? 'withoutTabs' : 'asWritten'].get(name) ?? -1) < from.start) {
    return undefined;
  }
  let last = from.start;
  while (last < from.lines.length && strip(from.lines[last] ?? '') !== name) {
    last += 1;
  }
  const raw = from.rawLines.slice(from.start, last).join('');
  return {
    heredoc: { marker, name, raw, content: strip(raw), isQuoted: /["']/.test(written) },
    end: last + 1,
  };
}

/** A line followed by its here-documents, as a shell or a later build reads them. */
export function withHeredocs(line: string, heredocs: readonly Heredoc[]): string {
  return [line, ...heredocs.map(({ raw, name }) => `${raw}${name}`)].join('\n');
}
