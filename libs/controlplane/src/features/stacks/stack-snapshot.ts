import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';

import type { StoredText } from '@skep/compose';

/** The Compose files of one revision of a stack, without secrets. */
export interface StackTexts {
  /** The file as the user wrote it. */
  readonly stored: StoredText;
  /** An equivalent, self-contained file. Stored revisions use this field name. */
  readonly whole: string;
  /** It depends on how the user wrote the file, so `whole` does not determine it. */
  readonly oneShotCandidates?: readonly string[];
}

const TEXTS_BYTES_MAX = 16 * 1024 * 1024;

export function packTexts(texts: StackTexts): string {
  return zstdCompressSync(JSON.stringify(texts)).toString('base64');
}

export function unpackTexts(packed: string): StackTexts {
  const bytes = zstdDecompressSync(Buffer.from(packed, 'base64'), { maxOutputLength: TEXTS_BYTES_MAX });
  return JSON.parse(bytes.toString()) as StackTexts;
}
