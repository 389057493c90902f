import { fail, ok, type Result } from './errors.ts';

/**
 * Decodes a text file with any line endings. It is UTF-8, unless a byte order mark declares UTF-16. Anything else is
 * rejected, because a wrong guess would pass garbled text to containers.
 */
export function decodeText(bytes: Uint8Array, name: string): Result<string> {
  const encoding = encodingOf(bytes);
  let text: string;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    const lines = decodeTextLossy(bytes).split('\n');
    const line = lines.findIndex((each) => each.includes('\uFFFD')) + 1;
    const problem = `is not valid ${encoding.toUpperCase()} (line ${String(line)})`;
    return fail('invalid_argument', `${name} ${problem}; save it as UTF-8`);
  }
  return text.includes('\0')
    ? fail(
        'invalid_argument',
        `${name} contains NUL bytes, so it is binary or UTF-16 without a byte order mark; save it as UTF-8`,
      )
    : ok(withLineFeeds(text));
}

/** Like {@link decodeText}, but keeps the line endings and replaces invalid bytes, which Docker accepts in a Dockerfile. */
export function decodeTextLossy(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
}

function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) {
    return 'utf-16le';
  }
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
}

/** Converts lone carriage returns to line feeds. Offsets are preserved. */
export function withLineFeeds(text: string): string {
  return text.replace(/\r(?!\n)/g, '\n');
}
