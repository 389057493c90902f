import { fail, ok, type Result } from './errors.ts';

/**
 * Decodes a UTF-8 or UTF-16 text file, with or without a byte-order mark, with any line endings. Other encodings are
 * rejected, because a wrong guess would pass garbled text to containers.
 */
export function decodeText(bytes: Uint8Array, name: string): Result<string> {
  const encoding = encodingOf(bytes);
  try {
    return ok(withLineFeeds(new TextDecoder(encoding, { fatal: true }).decode(bytes)));
  } catch {
    const where = encoding === 'utf-8' ? ` (line ${String(lineOfBadByte(bytes))})` : '';
    return fail('invalid_argument', `${name} is not valid UTF-8${where}; save it as UTF-8`);
  }
}

function encodingOf(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  const [first, second] = bytes;
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) {
    return 'utf-16le';
  }
  return (first === 0xfe && second === 0xff) || (first === 0 && second !== 0 && second !== undefined)
    ? 'utf-16be'
    : 'utf-8';
}

/** Converts lone carriage returns to line feeds. Offsets are preserved. */
export function withLineFeeds(text: string): string {
  return text.replace(/\r(?!\n)/g, '\n');
}

function lineOfBadByte(bytes: Uint8Array): number {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  let line = 1;
  for (let start = 0; start < bytes.length; line += 1) {
    const feed = bytes.indexOf(0x0a, start);
    const end = feed === -1 ? bytes.length : feed + 1;
    try {
      decoder.decode(bytes.subarray(start, end));
    } catch {
      return line;
    }
    start = end;
  }
  return line;
}
