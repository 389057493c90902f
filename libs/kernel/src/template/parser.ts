import { lex, throwTemplateProblem, type Segment, type Position, type Token } from './lexer.ts';

export type Expression =
  | { readonly kind: 'literal'; readonly value: unknown }
  /** A field path, relative to `.` or to the variable `from`. */
  | { readonly kind: 'path'; readonly from: string | undefined; readonly names: readonly string[] }
  | { readonly kind: 'call'; readonly name: string; readonly args: readonly Expression[] }
  | { readonly kind: 'member'; readonly of: Expression; readonly names: readonly string[] };

export type Node =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'break' | 'continue'; readonly line: number }
  | { readonly kind: 'print'; readonly line: number; readonly value: Expression }
  | {
      readonly kind: 'set';
      readonly line: number;
      readonly name: string;
      /** `:=` declares a variable until the end of the block, shadowing any outer one. `=` assigns. */
      readonly isNew: boolean;
      readonly value: Expression;
    }
  | {
      readonly kind: 'if' | 'with' | 'range';
      readonly line: number;
      /** The variables of `{{range $key, $value := ...}}` or `{{with $x := ...}}`. */
      readonly names: readonly string[];
      readonly value: Expression;
      readonly then: readonly Node[];
      readonly otherwise: readonly Node[];
    };

/** @throws TemplateProblem for a syntax error; `progress` then holds its line. */
export function parseTemplate(template: string, progress: Position): Node[] {
  const parser = new Parser(lex(template, progress), progress);
  const nodes = parser.nodes();
  return parser.next === undefined ? nodes : throwTemplateProblem(`unexpected {{${parser.next}}}`);
}

const UNSUPPORTED_ACTIONS = new Set(['define', 'template', 'block']);

class Parser {
  readonly #segments: Iterator<Segment>;
  readonly #progress: Position;
  /** The `end` or `else` at which `nodes` stopped. */
  next: string | undefined;
  #rest: readonly Token[] = [];
  #loopDepth = 0;

  constructor(segments: Iterator<Segment>, progress: Position) {
    this.#segments = segments;
    this.#progress = progress;
  }

  nodes(): Node[] {
    const nodes: Node[] = [];
    this.next = undefined;
    for (let segment = this.#segments.next(); segment.done !== true; segment = this.#segments.next()) {
      if (segment.value.kind === 'text') {
        nodes.push(segment.value);
        continue;
      }
      const { tokens } = segment.value;
      const [first] = tokens;
      const word = first?.kind === 'word' ? first.text : '';
      if (word === 'end' || word === 'else') {
        this.next = word;
        this.#rest = tokens.slice(1);
        return nodes;
      }
      nodes.push(this.#node(word, tokens));
    }
    return nodes;
  }

  #node(word: string, tokens: readonly Token[]): Node {
    const { line } = this.#progress;
    if (word === 'if' || word === 'with' || word === 'range') {
      return this.#block(word, tokens.slice(1));
    }
    if (word === 'break' || word === 'continue') {
      return this.#loopDepth > 0
        ? { kind: word, line }
        : throwTemplateProblem(`{{${word}}} outside of {{range}}`);
    }
    return UNSUPPORTED_ACTIONS.has(word)
      ? throwTemplateProblem(`{{${word}}} is not supported`)
      : parseStatement(tokens, line);
  }

  #block(kind: 'if' | 'with' | 'range', tokens: readonly Token[]): Node {
    const { line } = this.#progress;
    const { names, value } = parseBlockHead(tokens);
    this.#loopDepth += kind === 'range' ? 1 : 0;
    const then = this.nodes();
    this.#loopDepth -= kind === 'range' ? 1 : 0;
    let otherwise: Node[] = [];
    if (this.next === 'else') {
      const [word] = this.#rest;
      if (word?.kind === 'word' && (word.text === 'if' || word.text === 'with')) {
        return { kind, line, names, value, then, otherwise: [this.#block(word.text, this.#rest.slice(1))] };
      }
      otherwise = this.nodes();
    }
    if (this.next !== 'end') {
      throwTemplateProblem(
        `{{${kind}}}${line === this.#progress.line ? '' : ` on line ${String(line)}`} has no {{end}}`,
      );
    }
    this.next = undefined;
    return { kind, line, names, value, then, otherwise };
  }
}

/** Parses `$x := value`, `$key, $value := value`, or a bare value. */
function parseBlockHead(tokens: readonly Token[]): { names: string[]; value: Expression } {
  const at = tokens.findIndex((token) => token.kind === 'sign' && token.text === ':=');
  const names = tokens
    .slice(0, Math.max(0, at))
    .flatMap((token) => (token.kind === 'variable' ? token.text : []));
  return { names, value: parsePipeline(tokens.slice(at + 1)) };
}

function parseStatement(tokens: readonly Token[], line: number): Node {
  const [first, second] = tokens;
  const sign = first?.kind === 'variable' && second?.kind === 'sign' ? second.text : '';
  return first?.kind === 'variable' && (sign === ':=' || sign === '=')
    ? { kind: 'set', line, name: first.text, isNew: sign === ':=', value: parsePipeline(tokens.slice(2)) }
    : { kind: 'print', line, value: parsePipeline(tokens) };
}

/** Parses `value | function argument`. The left side becomes the last argument of the right side. */
function parsePipeline(tokens: readonly Token[]): Expression {
  let value: Expression | undefined;
  for (const part of splitCommands(tokens)) {
    const command = parseCommand(part);
    if (value === undefined) {
      value = command;
    } else if (command.kind === 'call') {
      value = { ...command, args: [...command.args, value] };
    } else {
      throwTemplateProblem('only a function can follow |');
    }
  }
  return value ?? throwTemplateProblem('missing value');
}

/** Splits a pipeline into commands at each `|` outside parentheses. */
function splitCommands(tokens: readonly Token[]): Token[][] {
  const parts: Token[][] = [[]];
  let depth = 0;
  for (const token of tokens) {
    const sign = token.kind === 'sign' ? token.text : '';
    depth += sign === '(' ? 1 : sign === ')' ? -1 : 0;
    if (sign === '|' && depth === 0) {
      parts.push([]);
    } else {
      parts.at(-1)?.push(token);
    }
  }
  return parts;
}

function parseCommand(tokens: readonly Token[]): Expression {
  const [first] = tokens;
  const isCall = first?.kind === 'word';
  const values = parseOperands(isCall ? tokens.slice(1) : tokens);
  if (isCall) {
    return { kind: 'call', name: first.text, args: values };
  }
  const [value] = values;
  return value !== undefined && values.length === 1
    ? value
    : throwTemplateProblem('a value cannot take arguments');
}

function parseOperands(tokens: readonly Token[]): Expression[] {
  const values: Expression[] = [];
  for (let at = 0; at < tokens.length; at += 1) {
    const token = tokens[at] as Token;
    const before = values.at(-1);
    const previous = tokens[at - 1];
    if (token.kind === 'sign') {
      const end =
        token.text === '(' ? findClosingParen(tokens, at) : throwTemplateProblem(`unexpected ${token.text}`);
      values.push(parsePipeline(tokens.slice(at + 1, end)));
      at = end;
    } else if (token.kind === 'literal') {
      values.push(token);
    } else if (token.kind === 'word') {
      values.push({ kind: 'call', name: token.text, args: [] });
    } else if (token.kind === 'variable') {
      values.push({ kind: 'path', from: token.text, names: [] });
    } else {
      const names = token.text.split('.').filter((name) => name !== '');
      const isMember =
        names.length > 0 &&
        (previous?.kind === 'variable' || (previous?.kind === 'sign' && previous.text === ')'));
      if (isMember && before !== undefined) {
        values[values.length - 1] = { kind: 'member', of: before, names };
      } else {
        values.push({ kind: 'path', from: undefined, names });
      }
    }
  }
  return values;
}

function findClosingParen(tokens: readonly Token[], from: number): number {
  let depth = 0;
  for (let at = from; at < tokens.length; at += 1) {
    const token = tokens[at];
    const sign = token?.kind === 'sign' ? token.text : '';
    depth += sign === '(' ? 1 : sign === ')' ? -1 : 0;
    if (depth === 0) {
      return at;
    }
  }
  return throwTemplateProblem('missing )');
}
