import { createHash } from 'node:crypto';
import { basename, dirname, resolve } from 'node:path/posix';
import { gunzipSync } from 'node:zlib';

import { defined } from '@skep/kernel';
import { TarReader, type TarEntry } from '@skep/oci';

/** Earlier timestamps come from a case and are compared. Later ones come from the clock. */
const FIXED_TIMES_END_MS = Date.UTC(2020, 0);
const INLINE_CONTENT_BYTES_MAX = 2000;

/** The properties of an image that do not depend on the time or the host of the build. */
export interface ImageSummary {
  readonly platform: string;
  readonly author?: string;
  readonly created?: string;
  readonly config: Readonly<Record<string, unknown>>;
  readonly layers: number;
  /** Without the base image's entries. `+` marks an entry that has a layer. */
  readonly history: readonly string[];
  /** Differences from the base image, by path. */
  readonly files: Readonly<Record<string, string>>;
}

interface SavedConfig {
  readonly os: string;
  readonly architecture: string;
  readonly variant?: string;
  readonly author?: string;
  readonly created?: string;
  readonly config?: Record<string, unknown>;
  readonly history?: readonly { readonly created_by?: string; readonly empty_layer?: boolean }[] | null;
}

type ArchivedFile = TarEntry & { readonly chunks: Uint8Array[] };

export function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}

/** Summarizes the output of `docker save`. */
export function summarizeImage(archive: Buffer, baseLayers: readonly Buffer[]): ImageSummary {
  const members = flatten([archive]);
  const read = (path: string): Buffer => Buffer.concat(members.get(resolve('/', path))?.chunks ?? []);
  const [manifest] = JSON.parse(read('manifest.json').toString()) as [
    { Config: string; Layers: string[] | null },
  ];
  const image = JSON.parse(read(manifest.Config).toString()) as SavedConfig;
  const layers = (manifest.Layers ?? []).map(read);
  const history = image.history ?? [];
  const hasBase = history[0]?.created_by === 'base';
  const createdMs = Date.parse(image.created ?? '');
  return defined({
    platform: [image.os, image.architecture, image.variant].filter(isSet).join('/'),
    author: isSet(image.author) ? image.author : undefined,
    created: createdMs < FIXED_TIMES_END_MS ? new Date(createdMs).toISOString() : undefined,
    config: Object.fromEntries(Object.entries(image.config ?? {}).filter(([, value]) => isSet(value))),
    layers: layers.length,
    history: history
      .slice(hasBase ? baseLayers.length : 0)
      .map((entry) => `${entry.empty_layer === true ? '' : '+ '}${entry.created_by ?? ''}`),
    files: difference(describeFiles(hasBase ? baseLayers : []), describeFiles(layers)),
  });
}

/** Clients treat an empty field like a missing one. */
function isSet(value: unknown): boolean {
  return !['null', '""', 'false', '[]', '{}'].includes(JSON.stringify(value ?? null));
}

function readTar(bytes: Buffer): readonly ArchivedFile[] {
  const files: ArchivedFile[] = [];
  new TarReader({
    entry: (entry) => files.push({ ...entry, path: resolve('/', entry.path), chunks: [] }),
    data: (chunk) => files.at(-1)?.chunks.push(Buffer.from(chunk)),
    entryEnd: () => undefined,
  }).push(bytes[0] === 0x1f && bytes[1] === 0x8b ? gunzipSync(bytes) : bytes);
  return files.filter(({ path }) => path !== '/');
}

/** Applies layers with their whiteouts. Hard links map to the same object. */
function flatten(layers: readonly Buffer[]): ReadonlyMap<string, ArchivedFile> {
  const tree = new Map<string, ArchivedFile>();
  const removeChildren = (directory: string): void => {
    for (const path of [...tree.keys()].filter((key) => key.startsWith(directory.replace(/\/?$/, '/')))) {
      tree.delete(path);
    }
  };
  const isWhiteout = ({ path }: TarEntry): boolean => basename(path).startsWith('.wh.');
  for (const files of layers.map(readTar)) {
    for (const { path } of files.filter(isWhiteout)) {
      const target = resolve(dirname(path), basename(path).slice('.wh.'.length));
      removeChildren(basename(path) === '.wh..wh..opq' ? dirname(path) : target);
      tree.delete(target);
    }
    for (const file of files.filter((one) => !isWhiteout(one))) {
      if (file.type !== 'directory') {
        removeChildren(file.path);
      }
      tree.set(file.path, file.type === 'link' ? (tree.get(resolve('/', file.linkPath)) ?? file) : file);
    }
  }
  return tree;
}

function describeFiles(layers: readonly Buffer[]): ReadonlyMap<string, string> {
  const firstPaths = new Map<ArchivedFile, string>();
  const descriptions = new Map<string, string>();
  for (const [path, file] of [...flatten(layers)].toSorted(([a], [b]) => (a < b ? -1 : 1))) {
    const first = firstPaths.get(file);
    descriptions.set(path, first === undefined ? describeFile(file) : `hard link to ${first}`);
    firstPaths.set(file, first ?? path);
  }
  return descriptions;
}

function describeFile(file: ArchivedFile): string {
  const owner = `${file.uid}:${file.gid}`;
  if (file.type === 'symlink') {
    return `symlink ${owner} -> ${file.linkPath}`;
  }
  const parts = [file.type, file.mode.toString(8), owner];
  parts.push(
    ...[...file.xattrs].map(([name, value]) => `${name}=${Buffer.from(value).toString('hex')}`).toSorted(),
  );
  if (file.type.endsWith('-device')) {
    parts.push(`${file.deviceMajor},${file.deviceMinor}`);
  }
  if (file.type === 'file') {
    if (file.modifiedAtMs < FIXED_TIMES_END_MS) {
      parts.push(`@${Math.floor(file.modifiedAtMs / 1000)}`);
    }
    const content = Buffer.concat(file.chunks);
    const isText = content.length <= INLINE_CONTENT_BYTES_MAX && !content.includes(0);
    parts.push(isText ? JSON.stringify(content.toString()) : `sha256:${sha256(content).slice(0, 16)}`);
  }
  return parts.join(' ');
}

function difference(
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
): Record<string, string> {
  return Object.fromEntries(
    [...new Set([...after.keys(), ...before.keys()])]
      .filter((path) => before.get(path) !== after.get(path))
      .map((path) => [path, after.get(path) ?? 'deleted']),
  );
}
