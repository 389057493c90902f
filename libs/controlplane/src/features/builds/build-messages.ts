import { addAbortSignal, type Readable } from 'node:stream';

import { SwarmError, tryParseJson } from '@skep/kernel';
import { BuildMessage } from '@skep/wire';

/** Well above the longest message, which is a stored log in which JSON escapes every character. */
const LINE_LENGTH_MAX = 16 * 1024 * 1024;

/** Parses the output of a node's build stream. Leaving the loop or aborting `signal` closes the stream. */
export async function* readBuildMessages(
  output: Readable,
  signal: AbortSignal,
): AsyncGenerator<BuildMessage> {
  let rest = '';
  for await (const text of addAbortSignal(signal, output).setEncoding('utf8') as AsyncIterable<string>) {
    const lines = text.split('\n');
    lines[0] = `${rest}${lines[0] ?? ''}`;
    rest = lines.pop() ?? '';
    if (rest.length > LINE_LENGTH_MAX) {
      throw new SwarmError('too_large', "a message in the node's build log is too large");
    }
    // A newer node may send types that this version does not know.
    yield* lines.flatMap((line) => BuildMessage.safeParse(tryParseJson(line)).data ?? []);
  }
}
