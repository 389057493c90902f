const LAST_LINES = 5;
const LINE_CHARS_MAX = 200;

/** Returns the last lines of a command's output, shortened for an error message. */
export function lastLines(output: string): string[] {
  const lines = output.split('\n').flatMap((line) => line.trim() || []);
  return lines.slice(-LAST_LINES).map((line) => line.slice(0, LINE_CHARS_MAX));
}
