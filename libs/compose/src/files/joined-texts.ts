/** Names that compose looks for in a folder, in its order. */
export const COMPOSE_FILE_NAMES: readonly string[] = [
  'compose.yaml',
  'compose.yml',
  'docker-compose.yml',
  'docker-compose.yaml',
];

/** Compose merges the first of these into a file that it found by its default name. */
export const OVERRIDE_FILE_NAMES: readonly string[] = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
];

/** A compose file by the name that people know it by. */
export interface NamedText {
  readonly name: string;
  readonly text: string;
}

/** Several files as one text, whose documents are laid one over the other. */
export function joinTexts(texts: readonly NamedText[]): string {
  return texts.map(({ text }) => text).join('\n---\n');
}

/** The file that a line of the joined text stands in, and its line there. */
export function placeInTexts(
  texts: readonly NamedText[],
  line: number,
): { readonly name: string; readonly line: number } {
  let start = 0;
  for (const [index, { name, text }] of texts.entries()) {
    const length = text.split('\n').length;
    if (line <= start + length || index === texts.length - 1) {
      return { name, line: Math.max(1, line - start) };
    }
    // One more for the line between them.
    start += length + 1;
  }
  return { name: '', line };
}
