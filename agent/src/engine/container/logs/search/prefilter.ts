import { escapeRegex, type LogFilter } from '@skep/model/log-search';

/** A shorter literal occurs in too many records to be worth a separate pass. */
const LITERAL_BYTES_MIN = 2;
/** A prefix of a long literal is selective enough. */
const LITERAL_CHARS_MAX = 32;

/** One element of a regular expression: an escape, a character class, a counted quantifier, or a character. */
const TOKEN = /\\[^]|\[(?:\\[^]|[^\]\\])*\]|\{\d+(?:,\d*)?\}|[^]/gu;
/** Escapes with arguments. The characters that follow them are not literals. */
const LONG_ESCAPE = /^\\[\dckux]/;
/** Characters that have several encodings on disk, or replace invalid UTF-8. */
const UNSTABLE = /[\p{Cc}\p{Cs}\uFFFD]/u;

/**
 * Returns a regular expression that finds candidates in the bytes of a log file, read as Latin-1. It matches every
 * complete record without color codes whose text matches the filter. Returns undefined if any record can match.
 */
export function compilePrefilter(filter: LogFilter, isJson: boolean): RegExp | undefined {
  const { pattern = '', isRegex = false, isCaseSensitive = false } = filter;
  const branches = (isRegex ? requiredLiterals(pattern) : [[pattern]]).map((literals) =>
    literals
      .flatMap((literal) => literal.split(UNSTABLE))
      .reduce((longest, each) => (each.length > longest.length ? each : longest), ''),
  );
  if (branches.some((literal) => Buffer.byteLength(literal) < LITERAL_BYTES_MIN)) {
    return undefined;
  }
  const encode = (character: string): string => {
    const variants = (isCaseSensitive ? [character] : caseVariants(character)).map((each) =>
      escapeRegex(Buffer.from(isJson ? JSON.stringify(each).slice(1, -1) : each).toString('latin1')),
    );
    return variants.length === 1 ? variants.join('') : `(?:${variants.join('|')})`;
  };
  const sources = branches.map((literal) =>
    Array.from(literal).slice(0, LITERAL_CHARS_MAX).map(encode).join(''),
  );
  return new RegExp(sources.join('|'), isCaseSensitive ? 'g' : 'gi');
}

let basicPlane: string | undefined;

/** Returns the characters that a case-insensitive pattern treats as equal. The flag `i` already covers ASCII. */
function caseVariants(character: string): string[] {
  if (character < '\u0080' || character.length > 1) {
    return [character];
  }
  basicPlane ??= Array.from({ length: 0x1_00_00 }, (_, code) => String.fromCharCode(code)).join('');
  return basicPlane.match(new RegExp(character, 'gi')) ?? [character];
}

/** Returns, for each top-level alternative of a valid regular expression, texts that each of its matches contains. */
function requiredLiterals(pattern: string): string[][] {
  const tokens = pattern.match(TOKEN) ?? [];
  if (tokens.some((token) => LONG_ESCAPE.test(token))) {
    return [[]];
  }
  let literals = [''];
  const branches = [literals];
  let depth = 0;
  for (const [index, token] of tokens.entries()) {
    depth += Number(token === '(') - Number(token === ')');
    const isOptional = /^[*?{]/.test(tokens[index + 1] ?? '');
    const character = /^(?:\\([^\da-z])|([^.*+?^${}()|[\]\\]))$/iu.exec(token);
    if (depth === 0 && token === '|') {
      literals = [''];
      branches.push(literals);
    } else if (depth === 0 && character !== null && !isOptional) {
      literals.push(`${literals.pop() ?? ''}${character[1] ?? character[2] ?? ''}`);
    } else {
      literals.push('');
    }
  }
  return branches;
}
