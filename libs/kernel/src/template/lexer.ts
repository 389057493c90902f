import { LimitError } from '../budget.ts';

/** A segment of a template: literal text, or an action between `{{` and `}}`. */
export type Segment =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'action'; readonly tokens: readonly Token[] };

export type Token =
  | { readonly kind: 'word' | 'field' | 'variable' | 'sign'; readonly text: string }
  | { readonly kind: 'literal'; readonly value: unknown };

/** An error in a template. `compileTemplate` catches it and adds the template's name and the line. */
export class TemplateProblem extends Error {
  override readonly name = 'TemplateProblem';
}

export function throwTemplateProblem(message: string): never {
  throw new TemplateProblem(message);
}

/** The current position of parsing or execution. Lines start at 1. */
export interface Position {
  line: number;
  /** The tokens that the lexer has read. */
  tokenCount: number;
}

const ACTION_TOKENS_MAX = 10_000;
/** The parser reads the tokens of an action once for each level. */
const PARENTHESES_MAX = 32;

/**
 * Splits a template into segments. `{{-` and `-}}` trim the adjacent whitespace, and comments are dropped. It is lazy,
 * so `progress` holds the line of the current segment.
 */
export function* lex(template: string, progress: Position): Generator<Segment> {
  let position = 0;
  let isTrimmed = false;
  const advance = (to: number): string => {
    const consumed = template.slice(position, to);
    position = to;
    progress.line += consumed.split('\n').length - 1;
    return consumed;
  };
  for (;;) {
    const start = template.indexOf('{{', position);
    const isTrimmedAfter = start !== -1 && /^\{\{-\s/.test(template.slice(start, start + 4));
    const text = advance(start === -1 ? template.length : start);
    const left = isTrimmed ? text.trimStart() : text;
    const trimmed = isTrimmedAfter ? left.trimEnd() : left;
    if (trimmed !== '') {
      yield { kind: 'text', text: trimmed };
    }
    if (start === -1) {
      return;
    }
    const end = findActionEnd(template, start + 2);
    const inner = template.slice(start + 2, end);
    isTrimmed = /\s-$/.test(inner.slice(-2));
    const action = inner.slice(isTrimmedAfter ? 1 : 0, isTrimmed ? -1 : undefined).trim();
    if (!(action.startsWith('/*') && action.endsWith('*/'))) {
      const tokens = tokenize(action);
      progress.tokenCount += tokens.length;
      yield { kind: 'action', tokens };
    }
    progress.tokenCount += 1;
    advance(end + 2);
  }
}

/** Returns the index of the `}}` that closes an action, skipping quoted strings. An unclosed string or comment is skipped too, so that no text is scanned twice. */
function findActionEnd(text: string, from: number): number {
  const part = /"(?:[^"\\\n]|\\.)*"?|`[^`]*`?|'(?:[^'\\\n]|\\.)*'?|\/\*[^]*?(?:\*\/|$)|\}\}|[^"`'/}]+|[^]/gy;
  part.lastIndex = from;
  for (let match = part.exec(text); match !== null; match = part.exec(text)) {
    if (match[0] === '}}') {
      return match.index;
    }
  }
  return throwTemplateProblem(`unclosed action "${text.slice(from - 2, from + 20)}": missing }}`);
}

const TOKEN =
  /\s*(?:("(?:[^"\\\n]|\\.)*"|`[^`]*`)|([+-]?\d+(?:\.\d+)?)|(\$\w*)|((?:\.[\p{L}_][\p{L}\d_]*)+|\.)|([a-zA-Z]\w*)|(:=|[|(),=]))/uy;

function tokenize(text: string): Token[] {
  const tokens: Token[] = [];
  let position = 0;
  let depth = 0;
  while (position < text.length) {
    TOKEN.lastIndex = position;
    const match = TOKEN.exec(text);
    if (match === null) {
      return throwTemplateProblem(`invalid syntax at "${text.slice(position, position + 40).trim()}"`);
    }
    position = TOKEN.lastIndex;
    depth = Math.max(0, depth + Number(match[6] === '(') - Number(match[6] === ')'));
    if (tokens.push(tokenOf(match)) > ACTION_TOKENS_MAX || depth > PARENTHESES_MAX) {
      throw new LimitError('the action is too long or too deeply nested');
    }
  }
  return tokens.length === 0 ? throwTemplateProblem('empty action {{}}') : tokens;
}

function tokenOf([, quoted, number, variable, field, word, sign = '']: RegExpExecArray): Token {
  if (quoted !== undefined) {
    return { kind: 'literal', value: quoted.startsWith('`') ? quoted.slice(1, -1) : unquote(quoted) };
  }
  if (number !== undefined) {
    return { kind: 'literal', value: Number(number) };
  }
  if (variable !== undefined) {
    return { kind: 'variable', text: variable };
  }
  if (field !== undefined) {
    return { kind: 'field', text: field };
  }
  if (word === 'true' || word === 'false' || word === 'nil') {
    return { kind: 'literal', value: word === 'nil' ? undefined : word === 'true' };
  }
  return word === undefined ? { kind: 'sign', text: sign } : { kind: 'word', text: word };
}

function unquote(text: string): string {
  try {
    return JSON.parse(text.replaceAll('\t', '\\t')) as string;
  } catch {
    return throwTemplateProblem(`invalid string ${text.slice(0, 40)}`);
  }
}
