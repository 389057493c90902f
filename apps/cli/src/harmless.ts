import { escapeControls } from '@skep/kernel';

/** Text that others wrote (names, labels, messages), made safe for a terminal: codes are shown, not obeyed. Lines stay. */
export function harmless(text: string): string {
  return escapeControls(text.replaceAll('\r\n', '\n'));
}

/** The same on one line, for cells and progress. */
export function harmlessLine(text: string): string {
  return harmless(text).replace(/\n/g, '\\n').replace(/\t/g, ' ');
}

/** JSON for a terminal and for programs: the same value, with such characters as escapes. */
export function harmlessJson(value: unknown, indent = 2): string {
  return escapeControls(JSON.stringify(value ?? null, null, indent));
}

const ESCAPE = String.fromCharCode(27);
const COLOURS = new RegExp(`(${ESCAPE}\\[[\\d;]*m)`);

/** The output of programs that is not theirs alone, such as a build's: colours stay, all else that steers goes. */
export function harmlessButColours(text: string): string {
  return text
    .replace(/\r(?!\n)/g, '\n')
    .split(COLOURS)
    .map((part, index) => (index % 2 === 1 ? part : harmless(part)))
    .join('');
}
