import type { Readable } from 'node:stream';

import { StreamableFile } from '@nestjs/common';
import type { Request, Response } from 'express';

import { SwarmError } from '@skep/kernel';

/** Passes a request body to `write`, and returns its size. */
export async function receiveUpload(
  request: Request,
  write: (body: AsyncIterable<Uint8Array>) => Promise<void>,
): Promise<number> {
  let sizeBytes = 0;
  const counted = async function* (): AsyncGenerator<Uint8Array> {
    // If the node rejects the upload, destroying the request would close the connection before the error is sent.
    const chunks: AsyncIterable<Buffer> = request.iterator({ destroyOnReturn: false });
    for await (const chunk of chunks) {
      sizeBytes += chunk.byteLength;
      yield chunk;
    }
  };
  try {
    await write(counted());
  } finally {
    // Drain the body: clients read the response only after they have sent all of it.
    request.resume();
  }
  return sizeBytes;
}

/** Streams a download from a node. It is audited before the first byte is sent. */
export async function sendDownload(
  response: Response,
  content: Readable,
  { fileName, audit }: { readonly fileName: string; readonly audit: () => Promise<void> },
): Promise<StreamableFile> {
  response.once('close', () => content.destroy());
  if (response.destroyed) {
    content.destroy();
  }
  await waitForFirstChunk(content);
  await audit();
  if (content.errored !== null) {
    // The node disconnected in the meantime, and nothing has been sent yet.
    throw content.errored;
  }
  const file = new StreamableFile(content, {
    type: 'application/octet-stream',
    disposition: `attachment; filename*=UTF-8''${encodeURIComponent(fileName).replace(/['()*]/g, percentEncode)}`,
  });
  // Abort the response: with a normal end, a truncated file would look complete.
  return file.setErrorHandler(() => {
    response.destroy();
  });
}

function percentEncode(character: string): string {
  return `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
}

/**
 * Resolves at the first bytes or the end. Rejects on an earlier error, which can still be sent as an error response.
 */
function waitForFirstChunk(content: Readable): Promise<void> {
  return new Promise((resolve, reject) => {
    const settle = (error?: unknown): void => {
      content.off('readable', settle).off('end', settle).off('error', settle).off('close', onClose);
      if (error instanceof Error) {
        reject(error);
      } else {
        resolve();
      }
    };
    const onClose = (): void => {
      settle(new SwarmError('cancelled', 'the client disconnected before the download started'));
    };
    content.on('readable', settle).on('end', settle).on('error', settle).on('close', onClose);
  });
}
