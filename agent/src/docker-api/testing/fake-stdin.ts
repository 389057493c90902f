import { PassThrough } from 'node:stream';

/** Returns a stdin that copies each chunk, as a kernel pipe does, so the writer may free or reuse its buffer. */
export function fakeStdin(): PassThrough {
  return new PassThrough({
    transform(chunk: Buffer, _encoding, callback) {
      callback(null, Buffer.from(chunk));
    },
  });
}
