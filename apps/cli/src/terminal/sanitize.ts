import { escapeControls } from '@skep/kernel';

/** Escapes the control characters in untrusted text (names, labels, messages) for a terminal. Keeps line breaks. */
export function sanitize(text: string): string {
  return escapeControls(text.replaceAll('\r\n', '\n'));
}

/** Sanitizes text into a single line, for table cells and progress output. */
export function sanitizeLine(text: string): string {
  return sanitize(text).replace(/\n/g, '\\n').replace(/\t/g, ' ');
}

/** Serializes a value as JSON with all control characters escaped. */
export function sanitizeJson(value: unknown, indent = 2): string {
  return escapeControls(JSON.stringify(value ?? null, null, indent));
}

const ESCAPE = String.fromCharCode(27);
const COLOR_CODES = new RegExp(`(${ESCAPE}\\[[\\d;]*m)`);

/** Sanitizes the output of an untrusted program, such as a build, but keeps its color codes. */
export function sanitizeKeepingColors(text: string): string {
  return text
    .replace(/\r(?!\n)/g, '\n')
    .split(COLOR_CODES)
    .map((part, index) => (index % 2 === 1 ? part : sanitize(part)))
    .join('');
}
