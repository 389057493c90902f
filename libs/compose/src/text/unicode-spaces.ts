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
