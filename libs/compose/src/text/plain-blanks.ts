/** Unicode spaces that YAML does not treat as whitespace. U+00A0 is common in text copied from web pages. */
const ODD = /[\u00A0\u1680\u2000-\u200A\u202F\u205F\u3000]/;
const EVERY_ODD = new RegExp(ODD, 'g');

/** Matches the start of a line up to its value: indentation, list dashes and a key. */
const BEFORE_VALUE = /^(?:[^\S\n]|-(?=\s))*(?:[^\s:#"'{}[\],]+:(?=\s)[^\S\n]*)?/gm;
const AT_END = /(?<=\S)[^\S\n]+$/gm;

export const hasOddBlanks = (text: string): boolean => ODD.test(text);

/** Replaces Unicode spaces with ASCII spaces around values, but never inside them. Offsets are preserved. */
export function withPlainBlanks(text: string): string {
  const toPlain = (piece: string): string => piece.replace(EVERY_ODD, ' ');
  return hasOddBlanks(text) ? text.replace(BEFORE_VALUE, toPlain).replace(AT_END, toPlain) : text;
}
