import { lookup } from 'node:dns/promises';
import { createReadStream } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import type { LookupFunction } from 'node:net';
import { pipeline } from 'node:stream/promises';

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough, type Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { sendRequest } from '@skep/io/http';
import { proxyFor, type ProxySettings } from '@skep/io/proxy';
import { SwarmError, VERSION, errorMessage, fail, formatBytes, ok, type Result } from '@skep/kernel';

/** A download fails after this long without data. */
const IDLE_TIMEOUT_MS = 60_000;
const NOT_MODIFIED = 304;
const REDIRECTS_MAX = 10;
const BYTES_MAX = 64 * 1024 ** 3;

/** Throws if a download must not connect to `address`, which `host` resolves to. */
type AddressCheck = (host: string, address: string) => void;

/** Parses the HTTP or HTTPS URL of an archive or a Dockerfile. For git URLs, see `parseGitUrl`. */
export function parseSourceUrl(text: string): Result<URL> {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  return url !== undefined && ['http:', 'https:'].includes(url.protocol)
    ? ok(url)
    : fail('invalid_argument', `the URL must start with http:// or https://: ${text.slice(0, 200)}`);
}

interface Download {
  /** 0 if the server reports none. */
  readonly modifiedAtMs: number;
  readonly etag: string | undefined;
}

/** Downloads a URL to a file. Returns undefined, and keeps the file, if the URL still has the ETag `to.etag`. */
export async function fetchSource(
  url: URL,
  to: {
    readonly path: string;
    readonly signal: AbortSignal;
    readonly proxies: ProxySettings | undefined;
    readonly checkAddress?: AddressCheck | undefined;
    readonly etag?: string | undefined;
  },
): Promise<Download | undefined> {
  const idle = new AbortController();
  const timer = setTimeout(() => {
    idle.abort(new Error(`no data received for ${String(IDLE_TIMEOUT_MS / 1000)} seconds`));
  }, IDLE_TIMEOUT_MS);
  const signal = AbortSignal.any([idle.signal, to.signal]);
  // Omit the query, which may contain a secret.
  const shown = `${url.origin}${url.pathname}`;
  try {
    const response = await get(url, { ...to, signal, proxies: to.proxies ?? {} });
    const { etag, 'content-encoding': encoding, 'last-modified': modified = '' } = response.headers;
    // Some servers send an ETag but ignore If-None-Match.
    if (to.etag !== undefined && (response.statusCode === NOT_MODIFIED || etag === to.etag)) {
      response.destroy();
      return undefined;
    }
    const bounded = async function* (chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
      let bytes = 0;
      for await (const chunk of chunks) {
        timer.refresh();
        bytes += chunk.length;
        if (bytes > BYTES_MAX) {
          throw new SwarmError('too_large', `${shown} is larger than ${formatBytes(BYTES_MAX)}`);
        }
        yield chunk;
      }
    };
    // Like Docker, decode only the encoding that was requested.
    const isGzip = encoding?.toLowerCase() === 'gzip' && response.headers['content-length'] !== '0';
    const decoder = isGzip ? createGunzip() : new PassThrough();
    await pipeline(response, decoder, bounded, (chunks) => writeFile(to.path, chunks, { mode: 0o600 }), {
      signal,
    });
    return { modifiedAtMs: Date.parse(modified) || 0, etag };
  } catch (cause: unknown) {
    if (to.signal.aborted) {
      throw new SwarmError('cancelled', 'the download was cancelled', { cause });
    }
    if (cause instanceof SwarmError) {
      throw cause;
    }
    const reason: unknown = idle.signal.aborted ? idle.signal.reason : cause;
    throw new SwarmError('unavailable', `failed to download ${shown}: ${errorMessage(reason)}`, { cause });
  } finally {
    clearTimeout(timer);
  }
}

/** Follows redirects. Unlike `fetch`, it accepts credentials in the URL and never decompresses the body. */
async function get(
  url: URL,
  options: {
    readonly signal: AbortSignal;
    readonly proxies: ProxySettings;
    readonly checkAddress?: AddressCheck | undefined;
    readonly etag?: string | undefined;
  },
  redirects = 0,
): Promise<IncomingMessage> {
  const { signal, proxies, checkAddress, etag } = options;
  const headers = {
    'user-agent': `skep/${VERSION}`,
    accept: '*/*',
    'accept-encoding': 'gzip',
    ...(etag === undefined ? {} : { 'if-none-match': etag }),
  };
  const checked = checkAddress && (await checkedLookup(url, proxies, checkAddress));
  const response = await sendRequest(url, { signal, proxies, headers, lookup: checked });
  const {
    statusCode = 0,
    headers: { location },
  } = response;
  if (statusCode < 300 || (statusCode === NOT_MODIFIED && etag !== undefined)) {
    return response;
  }
  response.destroy();
  if (statusCode < 400 && location !== undefined && redirects < REDIRECTS_MAX) {
    return get(new URL(location, url), options, redirects + 1);
  }
  throw new SwarmError(
    'failed_precondition',
    `${url.origin}${url.pathname}: invalid response status ${statusCode}`,
  );
}

/**
 * Checks the addresses of a URL's host, and returns a lookup that yields only those, so that a second DNS response cannot
 * change them. An HTTP proxy resolves the name itself, and may know names that this host does not.
 */
async function checkedLookup(
  url: URL,
  proxies: ProxySettings,
  check: AddressCheck,
): Promise<LookupFunction | undefined> {
  const isDirect = proxyFor(url, proxies) === undefined;
  const resolving = lookup(url.hostname.replace(/^\[|\]$/g, ''), { all: true });
  const found = await (isDirect ? resolving : resolving.catch(() => []));
  found.forEach(({ address }) => check(url.host, address));
  return isDirect
    ? (_name, { all }, callback) =>
        callback(null, all === true ? found : (found[0]?.address ?? ''), found[0]?.family)
    : undefined;
}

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
