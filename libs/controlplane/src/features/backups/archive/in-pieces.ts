/**
 * Splits a stream into pieces of a fixed size. The last piece may be smaller, and is yielded even for an empty stream.
 */
export async function* inPieces(
  source: AsyncIterable<Uint8Array>,
  size: number,
): AsyncGenerator<{ readonly data: Uint8Array; readonly isLast: boolean }, void, void> {
  let buffered: Uint8Array[] = [];
  let remaining = size;
  for await (const chunk of source) {
    let rest = chunk;
    while (rest.byteLength > remaining) {
      yield { data: Buffer.concat([...buffered, rest.subarray(0, remaining)]), isLast: false };
      rest = rest.subarray(remaining);
      buffered = [];
      remaining = size;
    }
    buffered.push(rest);
    remaining -= rest.byteLength;
  }
  yield { data: Buffer.concat(buffered), isLast: true };
}
