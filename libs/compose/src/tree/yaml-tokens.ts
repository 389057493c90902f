import { Lexer } from 'yaml';

import { Budget, LimitError } from '@skep/kernel/budget';

/** The YAML parser needs up to a kilobyte for each token, so tokens are counted before a text is parsed. */
export const TOKENS_MAX = 300_000;

export const tokenBudget = (): Budget =>
  new Budget(TOKENS_MAX, 'the YAML has more than 300,000 tokens; make it smaller, or split the stack');

/** The YAML lexer emits control characters as markers. They are not part of the source. */
export const SCALAR_MARKER = '\u001F';
export const LEXER_MARKERS: ReadonlySet<string> = new Set(['\u0002', '\u0018', SCALAR_MARKER]);

/** Pays for the keys, values, punctuation, comments and line ends of a text. Returns where the budget ran out. */
export function spendOnTokens(
  text: string,
  budget: Budget,
): { readonly message: string; readonly line: number } | undefined {
  let offset = 0;
  try {
    for (const lexeme of new Lexer().lex(text)) {
      if (!LEXER_MARKERS.has(lexeme)) {
        budget.spend(/^ *$/.test(lexeme) ? 0 : 1);
        offset += lexeme.length;
      }
    }
    return undefined;
  } catch (error: unknown) {
    if (error instanceof LimitError) {
      return { message: error.message, line: lineAt(text, offset) };
    }
    throw error;
  }
}

export function lineAt(text: string, offset: number): number {
  let line = 1;
  for (let feed = text.indexOf('\n'); feed !== -1 && feed < offset; feed = text.indexOf('\n', feed + 1)) {
    line += 1;
  }
  return line;
}
