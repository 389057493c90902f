/** A longer file usually holds more than one concept. */
export const FILE_LINES_MAX = 500;

/** Returns the files that exceed the limit, as `path (lines)`. */
export function findOverlongFiles(
  files: readonly { readonly path: string; readonly text: string }[],
): string[] {
  return files
    .map(({ path, text }) => ({ path, lines: text.split('\n').length }))
    .filter(({ lines }) => lines > FILE_LINES_MAX)
    .map(({ path, lines }) => `${path} (${String(lines)})`);
}
