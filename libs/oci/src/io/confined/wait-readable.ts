import type { Readable } from 'node:stream';

/** Resolves when the stream has data or has ended, and rejects when it fails. */
export function waitReadable(stream: Readable): Promise<void> {
  return new Promise((resolve, reject) => {
    const settle = (error?: unknown): void => {
      stream.off('readable', settle).off('end', settle).off('error', settle);
      if (error instanceof Error) {
        reject(error);
      } else {
        resolve();
      }
    };
    stream.on('readable', settle).on('end', settle).on('error', settle);
  });
}
