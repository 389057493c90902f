import { createHash } from 'node:crypto';

import { backupNamePrefix } from '@skep/orchestrator';

import type { ArchiveHead } from '../format/backup-file.ts';

export type CopyId = Pick<ArchiveHead, 'kind' | 'backup' | 'node' | 'name'>;

/** A head, as far as its file name describes it. `node` and `name` are shortened as in {@link nameSegment}. */
interface HeadName extends CopyId {
  readonly file: string;
  readonly scope: string;
}

/**
 * Returns a short, portable form of a name. File names are limited to 255 bytes, and some network file systems ignore
 * case, so other names get a hash.
 */
export function nameSegment(name: string): string {
  if (/^[a-z0-9_.-]{0,60}$/.test(name)) {
    return name;
  }
  const hash = createHash('sha256').update(name).digest('hex').slice(0, 20);
  return `${name.replace(/[^\w.-]/g, '_').slice(0, 40)}-${hash}`;
}

/** Copies of the same scope can share packs. */
export function scopeOf({ kind, name }: Pick<CopyId, 'kind' | 'name'>): string {
  return `${kind}~${nameSegment(name)}`;
}

export function headFileName(copy: CopyId): string {
  return `${copy.backup}~${nameSegment(copy.node)}~${scopeOf(copy)}.head`;
}

/** The name of a pack or a manifest part. */
export function dataFileName(clusterId: string, scope: string, id: string): string {
  return `${backupNamePrefix(clusterId)}${scope}~${id}.pack`;
}

/** The heads in a listing, newest first. */
export function headNames(files: readonly string[]): HeadName[] {
  return files
    .toSorted()
    .reverse()
    .flatMap((file) => {
      const [, backup = '', node = '', kind, name = ''] =
        /^(skep-[^~]+\.backup)~([^~]*)~(volume|image)~([^~]+)\.head$/.exec(file) ?? [];
      return kind === 'volume' || kind === 'image'
        ? [{ file, backup, node, kind, name, scope: `${kind}~${name}` }]
        : [];
    });
}

/** The scope of a pack or manifest part; undefined for any other file. */
export function scopeOfDataFile(clusterId: string, file: string): string | undefined {
  return /^((?:volume|image)~[^~]+)~[0-9a-f]{24}\.pack$/.exec(
    file.slice(backupNamePrefix(clusterId).length),
  )?.[1];
}

/** The packs and manifest parts that a copy needs. */
export function dataFilesOf(clusterId: string, head: ArchiveHead): string[] {
  const scope = scopeOf(head);
  return [...head.packs.map(([id]) => id), ...head.manifest].map((id) => dataFileName(clusterId, scope, id));
}

export function describeCopy({ kind, node, name }: CopyId): string {
  return kind === 'image' ? `image ${name}` : `volume ${name} on ${node}`;
}
