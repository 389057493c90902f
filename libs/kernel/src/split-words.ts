/** A quoted string, an escape, a command substitution, or any one character. */
const TOKEN = /'([^']*)(')?|"((?:[^"\\]|\\[^])*)(")?|\\[^]?|`[^`]*`|\$\([^()]*\)|[^]/g;

const unescaped = (part: string): string =>
  part.replace(/\\([^]?)/g, (_all, char: string) => (char === 'n' ? '\n' : char === 't' ? '\t' : char));

/**
 * Splits a command line as Docker Compose does: at whitespace, honouring quotes and backslashes, without any expansion.
 * Outside single quotes, `\n` and `\t` are a line feed and a tab. An unterminated quote extends to the end of the line.
 */
export function splitWords(line: string): string[] {
  const words: string[] = [];
  let word: string | undefined;
  for (const [token, singleQuoted, , doubleQuoted] of line.matchAll(TOKEN)) {
    if (!/^\s$/.test(token)) {
      word = (word ?? '') + (singleQuoted ?? unescaped(doubleQuoted ?? token));
    } else if (word !== undefined) {
      words.push(word);
      word = undefined;
    }
  }
  return word === undefined ? words : [...words, word];
}

/** Whether a command line has an unquoted operator such as `&&` or `>`, which only a shell would interpret. */
export function hasShellOperator(line: string): boolean {
  return [...line.matchAll(TOKEN)].some(([token]) => /^[;&|<>]$/.test(token));
}

export function hasUnterminatedQuote(line: string): boolean {
  return [...line.matchAll(TOKEN)].some(
    ([token, , singleEnd, , doubleEnd]) => /^['"]/.test(token) && (singleEnd ?? doubleEnd) === undefined,
  );
}
