import { createReadStream } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';

import type { ProxySettings } from '@skep/io/proxy';

import { fetchSource } from './url-source.ts';

/** Downloads a URL to a temporary file in `scratch`, and removes the file after `read` has finished. */
export async function withDownload<T>(
  url: URL,
  options: {
    readonly scratch: string;
    readonly proxies: ProxySettings | undefined;
    readonly signal?: AbortSignal;
  },
  read: (content: Readable) => Promise<T>,
): Promise<T> {
  const { scratch, proxies, signal = new AbortController().signal } = options;
  const directory = await mkdtemp(join(scratch, 'import-'));
  const path = join(directory, 'archive');
  let content: Readable | undefined;
  try {
    await fetchSource(url, { path, signal, proxies });
    content = createReadStream(path);
    return await read(content);
  } finally {
    content?.destroy();
    await rm(directory, { recursive: true, force: true });
  }
}
