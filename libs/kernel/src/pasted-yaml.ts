/** Unicode spaces that YAML does not treat as whitespace. U+00A0 is common in text copied from web pages. */
const UNICODE_SPACE = /[\u00A0\u1680\u2000-\u200A\u202F\u205F\u3000]/;
const UNICODE_SPACES = new RegExp(UNICODE_SPACE, 'g');

/** Matches the start of a line up to its value: indentation, list dashes and a key. */
const BEFORE_VALUE = /^(?:[^\S\n]|-(?=\s))*(?:[^\s:#"'{}[\],]+:(?=\s)[^\S\n]*)?/gm;
const AT_END = /(?<=\S)[^\S\n]+$/gm;

export const hasUnicodeSpaces = (text: string): boolean => UNICODE_SPACE.test(text);

/** Replaces Unicode spaces with ASCII spaces around values, but never inside them. Offsets are preserved. */
export function normalizeSpaces(text: string): string {
  const toAscii = (match: string): string => match.replace(UNICODE_SPACES, ' ');
  return hasUnicodeSpaces(text) ? text.replace(BEFORE_VALUE, toAscii).replace(AT_END, toAscii) : text;
}

/** Common causes of YAML syntax errors, with their remedies. The first match is reported. */
const CAUSES: readonly { readonly isIn: (line: string) => boolean; readonly advice: string }[] = [
  {
    isIn: (line) => /^\s*(```|~~~)/.test(line),
    advice: 'this line is a Markdown code fence; remove it',
  },
  {
    isIn: (line) => /^ *\t/.test(line),
    advice: 'this line starts with a tab; indent YAML with spaces',
  },
  {
    isIn: (line) => /[\u00A0\u2000-\u200B\u202F\u3000]/.test(line),
    advice: 'this line contains a Unicode space, probably copied from a web page; retype it',
  },
  {
    isIn: (line) => /[\u201C\u201D\u2018\u2019]/.test(line),
    advice: 'this line contains typographic quotes; use " or \'',
  },
  {
    isIn: (line) => /^\s*[\w.-]+:[^\s/]/.test(line),
    advice: 'this line needs a space after the colon',
  },
];

/**
 * Returns the message for a YAML syntax error. If no known cause matches, it uses the parser's `message` without the
 * quoted source text, which may be a secret.
 */
export function adviceFor(text: string, offset: number, message: string): string {
  const advice = causeNear(text, offset);
  const first = (message.split('\n')[0] ?? message).replace(/: ".*$/, '');
  return advice ?? first;
}

/** Also checks the previous line, because the parser often fails one line after the mistake. */
function causeNear(text: string, offset: number): string | undefined {
  const start = text.lastIndexOf('\n', Math.max(0, offset - 1)) + 1;
  const end = text.indexOf('\n', offset);
  const line = text.slice(start, end === -1 ? text.length : end);
  const before = text.slice(text.lastIndexOf('\n', Math.max(0, start - 2)) + 1, Math.max(0, start - 1));
  for (const { isIn, advice } of CAUSES) {
    if (isIn(line)) {
      return advice;
    }
    if (isIn(before)) {
      return advice.replaceAll('this line', 'the line above');
    }
  }
  return undefined;
}
