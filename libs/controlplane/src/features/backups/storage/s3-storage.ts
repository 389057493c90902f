import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';

import { errnoOf } from '@skep/io/fs';
import { sendRequest } from '@skep/io/http';
import { SwarmError, errorMessage } from '@skep/kernel';
import type { BackupBucket } from '@skep/model';

import { isMetadataAddress, lookUpStorage } from '../../../transport/metadata-address.ts';
import type { BackupStorage } from '../backup-storage.ts';
import { listAllKeys } from './s3-listing.ts';
import { ATTEMPTS_MAX, isTransientError, isTransientResponse, retryDelayMs } from './s3-retry.ts';
import { signedHeaders } from './s3-signature.ts';

const IDLE_TIMEOUT_MS = 60_000;

interface S3Response {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

interface S3Request {
  readonly method: 'GET' | 'PUT' | 'DELETE';
  readonly key?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
}

export interface S3Options {
  readonly nowMs: () => number;
  /** Aborts requests and ends retries. */
  readonly signal?: AbortSignal | undefined;
  /** The maximum number of attempts per request. */
  readonly attempts?: number;
  /** Waits between attempts. Tests replace it. */
  readonly sleep?: (ms: number) => Promise<void>;
}

/** An S3 bucket. Requests are signed with the configured key only, and are retried after transient failures. */
export class S3Storage implements BackupStorage {
  readonly #bucket: BackupBucket;
  readonly #options: S3Options;
  #isVersioned = false;

  constructor(bucket: BackupBucket, options: S3Options) {
    this.#bucket = bucket;
    this.#options = options;
  }

  async write(name: string, file: Uint8Array): Promise<void> {
    const response = await this.#request({ method: 'PUT', key: this.#keyOf(name), body: file });
    this.#assertOk(response, 'write to');
  }

  warnings(): string[] {
    const warning = `bucket ${this.#bucket.bucket} has versioning enabled, so deleted backups still use space; add a lifecycle rule that expires noncurrent versions`;
    return this.#isVersioned ? [warning] : [];
  }

  async read(name: string): Promise<Uint8Array> {
    const response = await this.#request({ method: 'GET', key: this.#keyOf(name) });
    if (response.status === 404 && codeOf(response) !== 'NoSuchBucket') {
      throw new SwarmError('not_found', `${name} not found in ${this.#describe()}`);
    }
    this.#assertOk(response, 'read from');
    return response.body;
  }

  async list(prefix: string): Promise<string[]> {
    const keys = await listAllKeys(this.#describe(), async (token) => {
      const query = {
        ...(token === undefined ? {} : { 'continuation-token': token }),
        'list-type': '2',
        prefix: this.#keyOf(prefix),
      };
      const response = await this.#request({ method: 'GET', query });
      this.#assertOk(response, 'list');
      return response.body.toString();
    });
    return keys.map((key) => key.slice(this.#keyOf('').length));
  }

  async remove(name: string): Promise<void> {
    const response = await this.#request({ method: 'DELETE', key: this.#keyOf(name) });
    if (response.status !== 404) {
      this.#assertOk(response, 'delete from');
    }
    // R2 returns version IDs without versioning, so only a delete marker counts. Its ID is `null` while versioning is suspended.
    const { 'x-amz-delete-marker': marker, 'x-amz-version-id': version } = response.headers;
    this.#isVersioned ||= marker === 'true' && version !== 'null';
  }

  #keyOf(name: string): string {
    return `${this.#bucket.prefix ?? ''}${name}`;
  }

  #describe(): string {
    return `bucket ${this.#bucket.bucket} at ${this.#bucket.endpoint}`;
  }

  async #request(request: S3Request): Promise<S3Response> {
    const url = bucketUrl(this.#bucket, request);
    if (isMetadataAddress(url.hostname)) {
      throw new SwarmError(
        'invalid_argument',
        `endpoint: ${url.host} is the address of a cloud metadata service`,
      );
    }
    const { nowMs, signal, sleep = (ms) => delay(ms, undefined, { signal }) } = this.#options;
    const { method, body = new Uint8Array() } = request;
    // All four operations are idempotent, so a request whose outcome is unknown can be sent again.
    for (let attempt = 1; ; attempt += 1) {
      const isLast = attempt >= (this.#options.attempts ?? ATTEMPTS_MAX);
      let retryAfter: string | undefined;
      let failure: SwarmError;
      try {
        // A signature expires, so each attempt gets a new one.
        const headers = await signedHeaders({ method, url, body }, this.#bucket, nowMs());
        const response = await this.#send(url, { method, headers, body });
        if (isLast || !isTransientResponse(response.status, codeOf(response))) {
          return response;
        }
        retryAfter = response.headers['retry-after'];
        failure = this.#errorOf(response, 'access');
      } catch (error) {
        failure = this.#connectionError(error);
        if (isLast || !isTransientError(error)) {
          throw failure;
        }
      }
      await sleep(retryDelayMs(attempt, retryAfter, nowMs())).catch(() => {
        throw failure;
      });
    }
  }

  #connectionError(error: unknown): SwarmError {
    const isNameError = ['ENOTFOUND', 'ERR_TLS_CERT_ALTNAME_INVALID'].includes(errnoOf(error));
    const hint =
      isNameError && !usesPathStyle(this.#bucket)
        ? ' (the bucket name is part of the hostname; if the server expects it in the path, enable path-style addressing in the console or with --path-style)'
        : '';
    const message = `request to S3 endpoint ${this.#bucket.endpoint} failed: ${errorMessage(error)}${hint}`;
    return new SwarmError('unavailable', message, { cause: error });
  }

  async #send(
    url: URL,
    { method, headers, body }: { method: string; headers: Record<string, string>; body: Uint8Array },
  ): Promise<S3Response> {
    const length = method === 'PUT' ? { 'content-length': String(body.byteLength) } : {};
    const response = await sendRequest(url, {
      method,
      headers: { ...headers, ...length },
      body,
      ca: this.#bucket.caPem,
      lookup: lookUpStorage,
      signal: this.#options.signal,
      idleTimeout: {
        ms: IDLE_TIMEOUT_MS,
        error: () => Object.assign(new Error('no data for 60 seconds'), { code: 'ETIMEDOUT' }),
      },
    });
    return { status: response.statusCode ?? 0, headers: response.headers, body: await buffer(response) };
  }

  #assertOk(response: S3Response, verb: string): void {
    if (response.status < 200 || response.status >= 300) {
      throw this.#errorOf(response, verb);
    }
  }

  #errorOf(response: S3Response, verb: string): SwarmError {
    const code = codeOf(response);
    const parts = [code, tagOf(response, 'Message')].filter((part) => part !== '');
    const reason = parts.join(': ') || `status ${String(response.status)}`;
    return new SwarmError(
      isTransientResponse(response.status, code) ? 'unavailable' : 'failed_precondition',
      `cannot ${verb} ${this.#describe()}: ${reason}${remedyOf(code)}`,
    );
  }
}

/** An IP address has no subdomains, and a wildcard certificate does not cover a bucket name with dots. */
function usesPathStyle({ endpoint, bucket, isPathStyle }: BackupBucket): boolean {
  const host = new URL(endpoint).hostname.replace(/^\[|\]$/g, '');
  return isPathStyle === true || isIP(host) !== 0 || bucket.includes('.');
}

export function bucketUrl(
  destination: BackupBucket,
  { key = '', query = {} }: Pick<S3Request, 'key' | 'query'>,
): URL {
  const url = new URL(destination.endpoint);
  if (usesPathStyle(destination)) {
    url.pathname = `/${destination.bucket}${key === '' ? '' : `/${key}`}`;
  } else {
    url.hostname = `${destination.bucket}.${url.hostname}`;
    url.pathname = `/${key}`;
  }
  url.search = Object.entries(query)
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
    .join('&');
  return url;
}

const REMEDIES: Readonly<Record<string, string>> = {
  AccessDenied: 'allow this access key to put, get, delete and list objects in the bucket',
  AuthorizationHeaderMalformed: 'check the region',
  InvalidAccessKeyId: 'check the access key',
  NoSuchBucket: 'create the bucket, or check its name and the path-style addressing setting',
  PermanentRedirect: 'the bucket is in another region',
  RequestTimeTooSkewed: 'synchronise the clocks of the managers',
  SignatureDoesNotMatch: 'check the secret key',
};

function remedyOf(code: string): string {
  const remedy = REMEDIES[code];
  return remedy === undefined ? '' : ` (${remedy})`;
}

const codeOf = (response: S3Response): string => tagOf(response, 'Code');

function tagOf({ body }: S3Response, tag: string): string {
  const text = new RegExp(`<${tag}>([^<]*)</${tag}>`).exec(body.subarray(0, 10_000).toString())?.[1] ?? '';
  return text.slice(0, 300);
}
