import { escapeControls } from '@skep/kernel';

/** Escapes the control characters in untrusted text (names, labels, messages) for a terminal. Keeps line breaks. */
export function harmless(text: string): string {
  return escapeControls(text.replaceAll('\r\n', '\n'));
}

/** Sanitizes text into a single line, for table cells and progress output. */
export function harmlessLine(text: string): string {
  return harmless(text).replace(/\n/g, '\\n').replace(/\t/g, ' ');
}

/** Serializes a value as JSON with all control characters escaped. */
export function harmlessJson(value: unknown, indent = 2): string {
  return escapeControls(JSON.stringify(value ?? null, null, indent));
}

const ESCAPE = String.fromCharCode(27);
const COLOURS = new RegExp(`(${ESCAPE}\\[[\\d;]*m)`);

/** Sanitizes the output of an untrusted program, such as a build, but keeps its color codes. */
export function harmlessButColours(text: string): string {
  return text
    .replace(/\r(?!\n)/g, '\n')
    .split(COLOURS)
    .map((part, index) => (index % 2 === 1 ? part : harmless(part)))
    .join('');
}
