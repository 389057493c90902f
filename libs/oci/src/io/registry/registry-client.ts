import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { SwarmError, isSwarmError, type ErrorCode } from '@skep/kernel';
import { z } from 'zod';
import { isDigest, type Digest } from '../../core/digest.ts';
import { ACCEPTED_MANIFESTS } from '../../core/media-types.ts';
import { TAG_PATTERN, familiarName, familiarReference, type ImageReference } from '../../core/reference.ts';
import { waitReadable } from '../confined/wait-readable.ts';
import { DOCUMENT_BYTES_MAX } from '../store/content-store.ts';
import type { Credentials } from './registry-auth.ts';
import type { RegistryConfig } from './registry-config.ts';
import { RegistryConnection } from './registry-connection.ts';
import { discard, headerOf, readBody, type RegistryResponse } from './registry-response.ts';

/** A raw manifest or index from a registry. */
export interface RemoteManifest {
  readonly bytes: Buffer;
  readonly digest: Digest;
  readonly mediaType: string;
}

export interface BlobUpload {
  readonly digest: Digest;
  readonly size: number;
  /** Opens the blob from the start. Called for each attempt. */
  readonly open: () => Readable;
  /** A repository in the same registry to try a cross-repository mount from. */
  readonly mountFrom?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** The response that started an upload, and the scope of its token. */
interface UploadSession {
  readonly response: RegistryResponse;
  readonly scope: string;
}

/** Errors that mean that a repository is inaccessible or does not exist. */
const MOUNT_DENIED_CODES: ReadonlySet<ErrorCode> = new Set([
  'unauthenticated',
  'permission_denied',
  'not_found',
  'failed_precondition',
]);

const TAGS_MAX = 100_000;
const TAG_PAGES_MAX = 1000;
const NEXT_PAGE_PATTERN = /<[^<>?]*(\?[^<>]*)>\s*;\s*rel="?next\b/;
const tagListSchema = z.object({ tags: z.array(z.string().regex(TAG_PATTERN)).nullish() });

/** Client for the OCI distribution API (spec 1.1) of one repository. Reads try the mirrors first. */
export class RegistryClient {
  readonly #reference: ImageReference;
  readonly #origin: RegistryConnection;
  readonly #readers: readonly RegistryConnection[];

  constructor(reference: ImageReference, config: RegistryConfig = {}, credentials: Credentials = {}) {
    this.#reference = reference;
    this.#origin = new RegistryConnection(reference.domain, config, credentials);
    const mirrors = (config.mirrors?.[reference.domain] ?? []).map(
      (base) => new RegistryConnection(reference.domain, config, {}, base),
    );
    this.#readers = [...mirrors, this.#origin];
  }

  async close(): Promise<void> {
    await Promise.all(this.#readers.map((connection) => connection.close()));
  }

  /** Fetches a manifest by tag or digest and verifies it when the digest is known. */
  async getManifest(tagOrDigest: string, signal?: AbortSignal): Promise<RemoteManifest> {
    const response = await this.#read(
      `/v2/${this.#reference.path}/manifests/${tagOrDigest}`,
      { accept: ACCEPTED_MANIFESTS.join(', ') },
      { expected: [200], signal, what: `manifest for ${familiarReference(this.#reference)} not found` },
    );
    const bytes = await readBody(response, DOCUMENT_BYTES_MAX);
    const algorithm = tagOrDigest.startsWith('sha512:') ? 'sha512' : 'sha256';
    const digest = `${algorithm}:${createHash(algorithm).update(bytes).digest('hex')}`;
    if (tagOrDigest.includes(':') && digest !== tagOrDigest) {
      throw new SwarmError(
        'data_loss',
        `the registry returned content with a different digest for ${tagOrDigest}`,
      );
    }
    const mediaType = (headerOf(response, 'content-type') ?? '').split(';')[0]?.trim() ?? '';
    return { bytes, digest, mediaType };
  }

  /** Fetches the index of the manifests that refer to a digest. Returns undefined if the registry lacks that API. */
  async getReferrers(digest: string, signal?: AbortSignal): Promise<Buffer | undefined> {
    const response = await this.#origin.send({
      method: 'GET',
      path: `/v2/${this.#reference.path}/referrers/${digest}`,
      scope: this.#scope('pull'),
      signal,
    });
    if (response.status === 200) {
      return readBody(response, DOCUMENT_BYTES_MAX);
    }
    await discard(response);
    return undefined;
  }

  /** Resolves a tag with a HEAD request. Returns undefined if the registry does not report a digest. */
  async findDigest(tag: string, signal?: AbortSignal): Promise<Digest | undefined> {
    try {
      const response = await this.#read(
        `/v2/${this.#reference.path}/manifests/${tag}`,
        { accept: ACCEPTED_MANIFESTS.join(', ') },
        { method: 'HEAD', expected: [200], signal, what: familiarReference(this.#reference) },
      );
      await discard(response);
      const digest = headerOf(response, 'docker-content-digest');
      return digest !== undefined && isDigest(digest) ? digest : undefined;
    } catch (error: unknown) {
      // Fall back to GET, which has an error body and which all registries support. Rate limits and network errors are
      // final.
      if (isSwarmError(error) && error.details['status'] !== undefined) {
        return undefined;
      }
      throw error;
    }
  }

  /** Lists the tags of the repository, following the registry's pagination. */
  async listTags(signal?: AbortSignal): Promise<readonly string[]> {
    const name = familiarName(this.#reference);
    const tags = new Set<string>();
    let query = '';
    for (let page = 0; page < TAG_PAGES_MAX && tags.size <= TAGS_MAX; page += 1) {
      const response = await this.#read(
        `/v2/${this.#reference.path}/tags/list${query}`,
        {},
        { expected: [200], signal, what: `repository ${name} not found` },
      );
      parseTagList(await readBody(response, DOCUMENT_BYTES_MAX), name).forEach((tag) => tags.add(tag));
      // Only the query of the link is used, so credentials never go to another host.
      const next = NEXT_PAGE_PATTERN.exec(headerOf(response, 'link') ?? '')?.[1];
      if (next === undefined) {
        return [...tags].sort();
      }
      query = next;
    }
    throw new SwarmError('too_large', `repository ${name} has too many tags to list: pull them by name`);
  }

  /** Opens a blob at `offset`. If the stream fails, the caller resumes at a new offset. */
  async openBlob(digest: Digest, offset: number, signal?: AbortSignal): Promise<Readable> {
    const headers: Record<string, string> = offset > 0 ? { range: `bytes=${String(offset)}-` } : {};
    const response = await this.#read(`/v2/${this.#reference.path}/blobs/${digest}`, headers, {
      expected: [200, 206, 416],
      signal,
      what: `blob ${digest} of ${familiarReference(this.#reference)}`,
    });
    if (response.status === 416) {
      await discard(response);
      throw new SwarmError(
        'data_loss',
        `the registry cannot resume blob ${digest} at byte ${String(offset)}`,
      );
    }
    if (response.status === 200 && offset > 0) {
      await skipBytes(response.body, offset);
    }
    return response.body;
  }

  /** Fetches a small blob, such as an image configuration, and verifies its digest. */
  async getDocument(digest: Digest, signal?: AbortSignal): Promise<Buffer> {
    const response = await this.#read(
      `/v2/${this.#reference.path}/blobs/${digest}`,
      {},
      { expected: [200], signal, what: `blob ${digest} of ${familiarReference(this.#reference)}` },
    );
    const bytes = await readBody(response, DOCUMENT_BYTES_MAX);
    const algorithm = digest.startsWith('sha512:') ? 'sha512' : 'sha256';
    if (`${algorithm}:${createHash(algorithm).update(bytes).digest('hex')}` !== digest) {
      throw new SwarmError(
        'data_loss',
        `the registry returned content with a different digest for ${digest}`,
      );
    }
    return bytes;
  }

  async hasBlob(digest: Digest, signal?: AbortSignal): Promise<boolean> {
    const response = await this.#origin.send({
      method: 'HEAD',
      path: `/v2/${this.#reference.path}/blobs/${digest}`,
      scope: this.#scope('pull,push'),
      signal,
    });
    await discard(response);
    return response.status === 200;
  }

  /** Uploads a blob, unless it can be mounted from `mountFrom`. Returns which of the two happened. */
  async pushBlob(blob: BlobUpload): Promise<'mounted' | 'uploaded'> {
    const { digest, size, mountFrom, signal } = blob;
    const mounting = mountFrom === undefined ? undefined : await this.#mount(digest, mountFrom, signal);
    const { response: started, scope } = mounting ?? (await this.#beginUpload({ digest, signal }));
    const location = headerOf(started, 'location');
    await discard(started);
    if (started.status === 201) {
      return 'mounted';
    }
    if (location === undefined) {
      throw new SwarmError('unavailable', 'the registry accepted an upload but returned no upload location');
    }
    const url = new URL(location, 'http://relative.invalid');
    url.searchParams.set('digest', digest);
    const path = url.hostname === 'relative.invalid' ? url.pathname + url.search : url.toString();
    const done = await this.#origin
      .expect(
        {
          method: 'PUT',
          path,
          scope,
          headers: { 'content-type': 'application/octet-stream', 'content-length': String(size) },
          body: blob.open,
          isSlow: true,
          signal,
        },
        [201, 204],
        `uploading ${digest}`,
      )
      .catch((error: unknown) => {
        // The upload session is gone: the registry restarted, or another replica responded. Make the error retryable.
        throw isSwarmError(error, 'not_found')
          ? new SwarmError('unavailable', error.message, { cause: error })
          : error;
      });
    await discard(done);
    return 'uploaded';
  }

  /**
   * Mounts a blob from another repository of the registry. Returns false if the registry requires an upload instead.
   */
  async mountBlob(digest: Digest, from: string, signal?: AbortSignal): Promise<boolean> {
    const started = await this.#mount(digest, from, signal);
    if (started !== undefined) {
      await discard(started.response);
    }
    return started?.response.status === 201;
  }

  /** Uploads a manifest under a tag or its digest. */
  async putManifest(
    tagOrDigest: string,
    bytes: Buffer,
    mediaType: string,
    signal?: AbortSignal,
  ): Promise<void> {
    const response = await this.#origin.expect(
      {
        method: 'PUT',
        path: `/v2/${this.#reference.path}/manifests/${tagOrDigest}`,
        scope: this.#scope('pull,push'),
        headers: { 'content-type': mediaType },
        body: () => bytes,
        isSlow: true,
        signal,
      },
      [200, 201],
      `pushing ${familiarReference(this.#reference)}`,
    );
    await discard(response);
  }

  /** Returns undefined if the registry denies the mount. The caller then starts a plain upload. */
  async #mount(
    digest: Digest,
    from: string,
    signal: AbortSignal | undefined,
  ): Promise<UploadSession | undefined> {
    try {
      return await this.#beginUpload({ digest, from, signal });
    } catch (error: unknown) {
      if (isSwarmError(error) && MOUNT_DENIED_CODES.has(error.code)) {
        return undefined;
      }
      throw error;
    }
  }

  async #beginUpload(upload: {
    readonly digest: Digest;
    readonly from?: string;
    readonly signal: AbortSignal | undefined;
  }): Promise<UploadSession> {
    const { digest, from, signal } = upload;
    const query = from === undefined ? '' : `?mount=${digest}&from=${encodeURIComponent(from)}`;
    const scope = this.#scope('pull,push') + (from === undefined ? '' : ` repository:${from}:pull`);
    const response = await this.#origin.expect(
      { method: 'POST', path: `/v2/${this.#reference.path}/blobs/uploads/${query}`, scope, signal },
      [201, 202],
      `starting the upload of ${digest}`,
    );
    return { response, scope };
  }

  #scope(actions: string): string {
    return `repository:${this.#reference.path}:${actions}`;
  }

  /** Tries the mirrors in order, then the registry itself. */
  async #read(
    path: string,
    headers: Record<string, string>,
    options: {
      readonly method?: 'GET' | 'HEAD';
      readonly expected: readonly number[];
      readonly signal: AbortSignal | undefined;
      readonly what: string;
    },
  ): Promise<RegistryResponse> {
    const { method = 'GET', signal } = options;
    const request = { method, path, headers, scope: this.#scope('pull'), signal };
    for (const reader of this.#readers) {
      try {
        return await reader.expect(request, options.expected, options.what);
      } catch (error: unknown) {
        if (reader === this.#origin || isSwarmError(error, 'cancelled')) {
          throw error;
        }
      }
    }
    throw new SwarmError('internal', 'no registry to read from');
  }
}

function parseTagList(bytes: Buffer, repository: string): readonly string[] {
  try {
    return tagListSchema.parse(JSON.parse(bytes.toString())).tags ?? [];
  } catch (cause) {
    throw new SwarmError('unavailable', `the registry sent a malformed tag list for ${repository}`, {
      cause,
    });
  }
}

/** Skips the bytes that were already received, for registries that ignore `Range`. */
async function skipBytes(stream: Readable, count: number): Promise<void> {
  let remaining = count;
  while (remaining > 0) {
    const chunk = stream.read() as Buffer | null;
    if (chunk === null) {
      if (stream.readableEnded) {
        throw new SwarmError('data_loss', 'the registry sent less data than in the previous attempt');
      }
      await waitReadable(stream);
      continue;
    }
    remaining -= chunk.length;
    if (remaining < 0) {
      stream.unshift(chunk.subarray(chunk.length + remaining));
      remaining = 0;
    }
  }
}
