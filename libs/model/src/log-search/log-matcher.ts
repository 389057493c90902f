import { withoutColors, type LogLevel } from './log-level.ts';

/** Selects log lines. A line must pass every condition that is set. */
export interface LogFilter {
  /** Text that the line contains, ignoring its color codes. */
  readonly pattern?: string | undefined;
  /** The pattern is a JavaScript regular expression. */
  readonly isRegex?: boolean | undefined;
  readonly isCaseSensitive?: boolean | undefined;
  /** A line without a level counts as `I`. */
  readonly levels?: readonly LogLevel[] | undefined;
}

/** The maximum number of highlighted matches per line. */
const MARKS_MAX = 50;

export function escapeRegex(text: string): string {
  return text.replaceAll(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`);
}

function compile({ pattern = '', isRegex, isCaseSensitive }: LogFilter): RegExp | undefined {
  const source = isRegex === true ? pattern : escapeRegex(pattern);
  return source === '' ? undefined : new RegExp(source, isCaseSensitive === true ? '' : 'i');
}

/** Returns why the pattern is not a valid regular expression. It does not run the pattern. */
export function patternError(filter: LogFilter): string | undefined {
  try {
    compile(filter);
    return undefined;
  } catch (error: unknown) {
    // The engine's message repeats the pattern before the reason.
    return String(error).split(': ').at(-1);
  }
}

/** A compiled filter. A regular expression can run without bound, so use it only in a thread that can be stopped. */
export class LogMatcher {
  readonly #regex: RegExp | undefined;
  readonly #globalRegex: RegExp | undefined;
  readonly #levels: readonly LogLevel[] | undefined;

  /** @throws SyntaxError for an invalid regular expression. */
  constructor(filter: LogFilter) {
    this.#regex = compile(filter);
    this.#globalRegex = this.#regex && new RegExp(this.#regex, `${this.#regex.flags}g`);
    this.#levels = filter.levels;
  }

  matchesText(text: string): boolean {
    return this.#regex?.test(withoutColors(text)) ?? true;
  }

  matchesLevel(level: LogLevel | null): boolean {
    return this.#levels?.includes(level ?? 'I') ?? true;
  }

  /** Returns the start and end offset of each match as a flat list, in the text without color codes. */
  marksIn(text: string): number[] {
    const matches = this.#globalRegex && withoutColors(text).matchAll(this.#globalRegex);
    const marks: number[] = [];
    for (const { index, 0: match } of matches ?? []) {
      if (match !== '' && marks.push(index, index + match.length) >= 2 * MARKS_MAX) {
        break;
      }
    }
    return marks;
  }
}
