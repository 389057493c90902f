import { matchEnds, modifierTokens } from '@skep/buildkit/patterns';
import type { SwarmError } from '@skep/kernel';

import { invalid } from './errors.ts';
import { PlanBudget } from './plan-budget.ts';

export type Variables = ReadonlyMap<string, string>;

const NAME = /\d+|[@*#?$!-]|[\p{L}\p{Nd}_]*/uy;
const OPERATOR = /:?[-+?]|%%?|##?|\/\/?/y;
const NESTING_MAX = 100;
/** A few lines that double a variable would otherwise exhaust the daemon's memory. */
const LENGTH_MAX = 2 * 1024 * 1024;
/** Limits the work of one modifier, which runs on the daemon's main thread. */
const MATCH_STEPS_MAX = 20_000_000;

/** Replaces variables, and removes quotes and escape characters. @throws SwarmError `invalid_argument` */
export function expandWord(
  text: string,
  variables: Variables,
  escape = '\\',
  budget: PlanBudget = new PlanBudget(),
): string {
  return new Expansion(text, variables, { escape, hasQuotes: true }, budget).readUntil('');
}

/** Expands the content of a here-document. Quotes are ordinary characters there, and the escape is always a backslash. */
export function expandText(
  text: string,
  variables: Variables,
  budget: PlanBudget = new PlanBudget(),
): string {
  return new Expansion(text, variables, { escape: '\\', hasQuotes: false }, budget).readUntil('');
}

interface Syntax {
  readonly escape: string;
  readonly hasQuotes: boolean;
}

class Expansion {
  readonly #text: string;
  readonly #variables: Variables;
  readonly #syntax: Syntax;
  readonly #budget: PlanBudget;
  #at = 0;
  #depth = 0;
  #expandedLength = 0;

  constructor(text: string, variables: Variables, syntax: Syntax, budget: PlanBudget) {
    // The text is read one character at a time.
    budget.steps.spend(1 + text.length / 2);
    this.#budget = budget;
    this.#text = text;
    this.#variables = variables;
    this.#syntax = syntax;
  }

  /** Consumes the text up to and including `stop`; the empty string is the end. A pattern keeps its escapes. */
  readUntil(stop: string, isPattern = false): string {
    const { escape, hasQuotes } = this.#syntax;
    let result = '';
    for (let next = this.#next(); next !== stop; next = this.#next()) {
      if (next === '') {
        throw this.#error(stop === '/' ? "syntax error: missing '/' in ${}" : "syntax error: missing '}'");
      } else if (next === '$') {
        result += this.#variable();
      } else if (next === escape) {
        result += `${isPattern ? '\\' : ''}${this.#next()}`;
      } else {
        result += hasQuotes && `"'`.includes(next) ? this.#quoted(next) : next;
      }
    }
    return result;
  }

  #quoted(quote: string): string {
    const { escape } = this.#syntax;
    const isDouble = quote === '"';
    let result = '';
    for (let next = this.#next(); next !== quote; next = this.#next()) {
      if (next === '') {
        const kind = isDouble ? 'double' : 'single';
        throw this.#error(`unexpected end of statement while looking for matching ${kind}-quote`);
      } else if (isDouble && next === escape && ['"', '$', escape].includes(this.#text.charAt(this.#at))) {
        result += this.#next();
      } else {
        result += isDouble && next === '$' ? this.#variable() : next;
      }
    }
    return result;
  }

  #variable(): string {
    this.#depth += 1;
    if (this.#depth > NESTING_MAX) {
      throw this.#error(`variables are nested more than ${NESTING_MAX} levels deep`);
    }
    const value = this.#take(/\{/y) === '' ? this.#bare() : this.#braced();
    this.#depth -= 1;
    this.#expandedLength += value.length;
    this.#budget.text.spend(value.length);
    if (this.#expandedLength > LENGTH_MAX) {
      throw this.#error('the result is longer than 2 MiB');
    }
    return value;
  }

  #bare(): string {
    const name = this.#take(NAME);
    return name === '' ? '$' : (this.#variables.get(name) ?? '');
  }

  #braced(): string {
    if (this.#take(/[{}:]/y) !== '') {
      throw this.#error('syntax error: bad substitution');
    }
    const name = this.#take(NAME);
    const value = this.#variables.get(name) ?? '';
    const operator = this.#take(OPERATOR);
    if (operator === '') {
      const other = this.#take(/:.?|[^}]/y);
      if (other !== '') {
        throw this.#error(`unsupported modifier (${other}) in substitution`);
      }
      this.readUntil('}');
      return value;
    }
    if (operator.startsWith('/')) {
      const [pattern, replacement] = [this.readUntil('/', true), this.readUntil('}')];
      this.#limitWork(
        value,
        pattern,
        replacement.length + pattern.length * (pattern.includes('*') ? value.length : 1),
      );
      return replaceMatches(value, pattern, replacement, operator === '//');
    }
    if (/^[%#]/.test(operator)) {
      const pattern = this.readUntil('}', true);
      this.#limitWork(value, pattern, pattern.length);
      return trimMatch(value, pattern, operator);
    }
    return this.#conditional(name, operator, this.readUntil('}'));
  }

  #limitWork(value: string, pattern: string, stepsPerCharacter: number): void {
    const steps = value.length * stepsPerCharacter;
    if (steps > MATCH_STEPS_MAX) {
      throw invalid('the value is too long for this variable modifier: process it in a RUN instruction');
    }
    this.#budget.steps.spend(value.length + pattern.length + steps / 10);
  }

  #conditional(name: string, operator: string, word: string): string {
    const value = this.#variables.get(name);
    const isPresent = value !== undefined && !(operator.startsWith(':') && value === '');
    if (operator.endsWith('+')) {
      return isPresent ? word : '';
    }
    if (operator.endsWith('?') && !isPresent) {
      throw this.#error(`${name}: ${word || `is not allowed to be ${value === '' ? 'empty' : 'unset'}`}`);
    }
    return isPresent ? value : word;
  }

  #next(): string {
    this.#at += 1;
    return this.#text.charAt(this.#at - 1);
  }

  #take(sticky: RegExp): string {
    sticky.lastIndex = this.#at;
    const found = sticky.exec(this.#text)?.[0] ?? '';
    this.#at += found.length;
    return found;
  }

  #error(reason: string): SwarmError {
    return invalid(`failed to process ${JSON.stringify(this.#text.slice(0, 300))}: ${reason}`);
  }
}

/** Removes the shortest match at the start (`#`) or end (`%`), or the longest if the operator is doubled. */
function trimMatch(value: string, pattern: string, operator: string): string {
  const orient = <T>(items: readonly T[]): readonly T[] =>
    operator.startsWith('%') ? items.toReversed() : items;
  const characters = orient(Array.from(value));
  const length = matchEnds(orient(modifierTokens(pattern)), characters).at(operator.length === 2 ? -1 : 0);
  return orient(characters.slice(length ?? 0)).join('');
}

function replaceMatches(value: string, pattern: string, replacement: string, isGlobal: boolean): string {
  const tokens = modifierTokens(pattern);
  const characters = Array.from(value);
  let result = '';
  let previousEnd = -1;
  for (let at = 0; at <= characters.length;) {
    const end = isGlobal || previousEnd === -1 ? matchEnds(tokens, characters, at).at(-1) : undefined;
    if (end !== undefined && end !== previousEnd) {
      result += replacement;
      [at, previousEnd] = [end, end];
    } else {
      result += characters[at] ?? '';
      at += 1;
    }
  }
  return result;
}
