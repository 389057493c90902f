/** The default file names of Docker Compose, in order of precedence. */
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

/** A Compose file with its display name. */
export interface NamedText {
  readonly name: string;
  readonly text: string;
}

/** Joins files into one multi-document YAML text. The parser merges the documents in order. */
export function joinTexts(texts: readonly NamedText[]): string {
  return texts.map(({ text }) => text).join('\n---\n');
}

/** Maps a line of the joined text back to its file and line. */
export function locateInTexts(
  texts: readonly NamedText[],
  line: number,
): { readonly name: string; readonly line: number } {
  let start = 0;
  for (const [index, { name, text }] of texts.entries()) {
    const length = text.split('\n').length;
    if (line <= start + length || index === texts.length - 1) {
      return { name, line: Math.max(1, line - start) };
    }
    // The `---` separator takes one line.
    start += length + 1;
  }
  return { name: '', line };
}
