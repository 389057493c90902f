// The formats in which a lineage is stored on the disk of its data.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { writeFileAtomically } from '@skep/io/fs';
import { callInBackground } from '@skep/io/libc/errno';
import { lgetxattr, lsetxattr } from '@skep/io/libc/file';
import { CopyLineage } from '@skep/model';
import { z } from 'zod';

import { isAbsent } from '../disk/path-facts.ts';

/** Containers cannot read or write the `trusted` namespace. */
const ATTRIBUTE = 'trusted.skep.lineage';
const ATTRIBUTE_BYTES_MAX = 16_384;

/** A duplicate under another name is separate data, so `name` must match. */
const LineageAttribute = z.object({ name: z.string(), lineage: z.object(CopyLineage.shape) });

const LineageFile = LineageAttribute.extend({
  revision: z.string(),
  hadData: z.boolean(),
  copyId: z.string().max(128),
  createdAtMs: z.number(),
  labels: z.record(z.string(), z.string()),
});
type LineageFile = z.infer<typeof LineageFile>;

export const lineagePath = (root: string, name: string): string => join(root, name, 'lineage.json');

function parse<T extends { readonly name: string }>(
  schema: z.ZodType<T>,
  name: string,
  text: string,
): T | undefined {
  try {
    const value = schema.parse(JSON.parse(text));
    return value.name === name ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Returns undefined if the file is absent or damaged. */
export function readLineageFile(root: string, name: string): LineageFile | undefined {
  try {
    return parse(LineageFile, name, readFileSync(lineagePath(root, name), 'utf8'));
  } catch (error) {
    if (isAbsent(error)) {
      return undefined;
    }
    throw error;
  }
}

export function writeLineageFile(root: string, file: LineageFile): Promise<void> {
  return writeFileAtomically(lineagePath(root, file.name), `${JSON.stringify(file)}\n`);
}

export async function readLineageAttribute(path: string, name: string): Promise<CopyLineage | undefined> {
  const value = Buffer.alloc(ATTRIBUTE_BYTES_MAX);
  const { result } = await callInBackground(lgetxattr, path, ATTRIBUTE, value, value.length);
  return result > 0 ? parse(LineageAttribute, name, value.toString('utf8', 0, result))?.lineage : undefined;
}

/** Returns false if the file system rejects the attribute. */
export async function writeLineageAttribute(
  path: string,
  name: string,
  lineage: CopyLineage,
): Promise<boolean> {
  const value = Buffer.from(JSON.stringify({ name, lineage }));
  const { result } = await callInBackground(lsetxattr, path, ATTRIBUTE, value, value.length, 0);
  return result === 0;
}
