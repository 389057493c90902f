import { lstat, mkdtemp, readFile, realpath, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { errnoOf } from '@skep/io/fs';
import { SwarmError, unwrap } from '@skep/kernel';
import { z } from 'zod';
import type { Digest } from '../../core/digest.ts';
import { parseImageConfig } from '../../core/image-config.ts';
import { cleanEntryPath } from '../../core/layer-entry.ts';
import { blobPathInLayout, nameInLayout } from '../../core/layout-name.ts';
import { INDEX_DEPTH_MAX, choosePlatform, parseManifest } from '../../core/manifest.ts';
import { MEDIA_TYPES } from '../../core/media-types.ts';
import { formatPlatform, platformDistance, type Platform } from '../../core/platform.ts';
import { formatReference, parseReference } from '../../core/reference.ts';
import { decompressArchive } from '../archive/decompress-archive.ts';
import { DOCUMENT_BYTES_MAX } from '../store/content-store.ts';
import type { ImageStore, StoredImage } from '../store/image-store.ts';
import { storeImage } from '../store/store-image.ts';

const ARCHIVE_BYTES_MAX = 256 * 1024 ** 3;

const dockerManifestSchema = z.array(
  z.object({
    Config: z.string(),
    RepoTags: z.array(z.string()).nullish(),
    Layers: z.array(z.string()).nullish(),
  }),
);

export interface LoadRequest {
  readonly store: ImageStore;
  readonly archive: Readable;
  /** A directory on the store's file system, in which the archive is unpacked. */
  readonly scratchRoot: string;
  /** The platform to select from a multi-platform image. */
  readonly platform: Platform;
  /** Whether to skip images for other platforms. */
  readonly isPlatformRequired?: boolean;
  /** Returns the references in the archive without assigning them. */
  readonly skipsTags?: boolean;
  readonly onLayer?: (diffId: Digest, currentBytes: number) => void;
}

export interface LoadedImage {
  readonly image: StoredImage;
  /** The full references that the archive gives the image. */
  readonly references: readonly string[];
}

/**
 * Loads a `docker save` archive (legacy or current) or an OCI layout tarball, compressed or not. Throws `not_found` if
 * no image matches a requested platform.
 */
export async function loadImages(request: LoadRequest): Promise<readonly LoadedImage[]> {
  const scratch = await mkdtemp(join(request.scratchRoot, 'load-'));
  try {
    await request.store.pool.unpack(
      {
        kind: 'unpack',
        root: scratch,
        directory: '',
        asLayer: false,
        owner: { uid: 0, gid: 0 },
        bytesMax: ARCHIVE_BYTES_MAX,
      },
      { input: await decompressArchive(request.archive) },
    );
    const source = new ArchiveDirectory(scratch);
    const dockerManifest = await source.readJson('manifest.json');
    const loaded =
      dockerManifest === undefined ? [] : await loadDockerArchive(request, source, dockerManifest);
    // Docker's manifest lists one platform for each image. The others are only in the OCI layout.
    const hasOthers = request.isPlatformRequired === true && (await source.path('index.json')) !== undefined;
    if (loaded.length === 0 && (dockerManifest === undefined || hasOthers)) {
      loaded.push(...(await loadOciLayout(request, source)));
    }
    if (loaded.length === 0 && request.isPlatformRequired === true) {
      throw new SwarmError('not_found', `the archive has no image for ${formatPlatform(request.platform)}`);
    }
    return loaded;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** An unpacked, untrusted archive. Only regular files that resolve inside it are opened. */
class ArchiveDirectory {
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  async path(name: string): Promise<string | undefined> {
    const cleaned = unwrap(cleanEntryPath(name));
    try {
      const root = await realpath(this.#root);
      const path = await realpath(join(root, cleaned));
      const isInside = path.startsWith(`${root}/`);
      return isInside && (await lstat(path)).isFile() ? path : undefined;
    } catch (error: unknown) {
      if (['ENOENT', 'ENOTDIR', 'ELOOP'].includes(errnoOf(error))) {
        return undefined;
      }
      throw error;
    }
  }

  async require(name: string): Promise<string> {
    const path = await this.path(name);
    if (path === undefined) {
      throw new SwarmError(
        'invalid_argument',
        `the archive has no file ${JSON.stringify(name.slice(0, 200))}`,
      );
    }
    return path;
  }

  async readDocument(name: string): Promise<Buffer | undefined> {
    const path = await this.path(name);
    if (path === undefined) {
      return undefined;
    }
    if ((await lstat(path)).size > DOCUMENT_BYTES_MAX) {
      throw new SwarmError('too_large', `${name} in the archive is too large`);
    }
    return readFile(path);
  }

  async readJson(name: string): Promise<unknown> {
    const bytes = await this.readDocument(name);
    if (bytes === undefined) {
      return undefined;
    }
    try {
      return JSON.parse(bytes.toString()) as unknown;
    } catch (cause) {
      throw new SwarmError('invalid_argument', `${name} in the archive is not valid JSON`, { cause });
    }
  }
}

async function loadDockerArchive(
  request: LoadRequest,
  source: ArchiveDirectory,
  document: unknown,
): Promise<LoadedImage[]> {
  const parsed = dockerManifestSchema.safeParse(document);
  if (!parsed.success) {
    throw new SwarmError('invalid_argument', 'manifest.json in the archive is malformed');
  }
  const loaded: LoadedImage[] = [];
  for (const entry of parsed.data) {
    const configBytes = await source.readDocument(entry.Config);
    if (configBytes === undefined) {
      throw new SwarmError(
        'invalid_argument',
        `the archive has no image configuration ${entry.Config.slice(0, 200)}`,
      );
    }
    if (!matchesPlatform(request, configBytes)) {
      continue;
    }
    const layerPaths = await Promise.all((entry.Layers ?? []).map((name) => source.require(name)));
    const references = (entry.RepoTags ?? []).map(fullReference);
    loaded.push({
      image: await storeImage(request.store, {
        ...request,
        configBytes,
        layerPaths,
        references: request.skipsTags === true ? [] : references,
      }),
      references,
    });
  }
  return loaded;
}

async function loadOciLayout(request: LoadRequest, source: ArchiveDirectory): Promise<LoadedImage[]> {
  const indexBytes = await source.readDocument('index.json');
  if (indexBytes === undefined) {
    throw new SwarmError(
      'invalid_argument',
      'the archive is neither a `docker save` archive nor an OCI layout',
    );
  }
  const index = unwrap(parseManifest(indexBytes, MEDIA_TYPES.ociIndex));
  if (index.kind !== 'index') {
    throw new SwarmError('invalid_argument', 'index.json in the archive is not an index');
  }
  const loaded: LoadedImage[] = [];
  for (const descriptor of index.manifests) {
    const name = nameInLayout(descriptor.annotations);
    const manifest = await readLayoutManifest(source, descriptor.digest, request.platform);
    const configBytes = await source.readDocument(blobPathInLayout(manifest.config.digest));
    if (configBytes === undefined) {
      throw new SwarmError('invalid_argument', `the archive has no blob ${manifest.config.digest}`);
    }
    if (!matchesPlatform(request, configBytes)) {
      continue;
    }
    const layerPaths = await Promise.all(
      manifest.layers.map((layer) => source.require(blobPathInLayout(layer.digest))),
    );
    const references = name === undefined ? [] : [fullReference(name)];
    loaded.push({
      image: await storeImage(request.store, {
        ...request,
        configBytes,
        layerPaths,
        references: request.skipsTags === true ? [] : references,
      }),
      references,
    });
  }
  return loaded;
}

function matchesPlatform({ isPlatformRequired, platform }: LoadRequest, configBytes: Buffer): boolean {
  if (isPlatformRequired !== true) {
    return true;
  }
  const config = unwrap(parseImageConfig(configBytes));
  return platformDistance(platform, config) !== undefined;
}

async function readLayoutManifest(
  source: ArchiveDirectory,
  digest: Digest,
  platform: Platform,
): Promise<{ config: { digest: Digest }; layers: readonly { digest: Digest }[] }> {
  let current = digest;
  for (let depth = 0; depth <= INDEX_DEPTH_MAX; depth += 1) {
    const bytes = await source.readDocument(blobPathInLayout(current));
    if (bytes === undefined) {
      throw new SwarmError('invalid_argument', `the archive has no blob ${current}`);
    }
    const parsed = unwrap(parseManifest(bytes));
    if (parsed.kind === 'manifest') {
      return parsed;
    }
    const chosen = unwrap(choosePlatform(parsed, platform));
    current = chosen.digest;
  }
  throw new SwarmError(
    'invalid_argument',
    'the indexes in the archive are nested too deeply or form a cycle',
  );
}

function fullReference(name: string): string {
  return formatReference(unwrap(parseReference(name)));
}
