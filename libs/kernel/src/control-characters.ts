/**
 * Characters that a terminal interprets: control codes (colours, titles, clipboard, cursor movement), bidirectional
 * overrides and Unicode line separators. Tab and line feed are excluded.
 */
// oxlint-disable-next-line no-control-regex -- matching control characters is the purpose
const CONTROLS = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

/** Replaces control characters with `\uXXXX`, which JSON and double-quoted YAML read as the same character. */
export function escapeControls(text: string): string {
  return text.replace(CONTROLS, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Like {@link escapeControls}, for text that must stay on one line. */
export function escapeLine(text: string): string {
  return escapeControls(text).replaceAll('\n', '\\n').replaceAll('\t', ' ');
}
