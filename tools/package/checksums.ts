import { createHash } from 'node:crypto';

export const sha256 = (content: Buffer | string): string =>
  createHash('sha256').update(content).digest('hex');

/** @throws Error if `actual` is not the checksum that the file `pinnedIn` has for `name`. */
export function assertPinned(
  name: string,
  actual: string,
  pinned: string | undefined,
  pinnedIn: string,
): void {
  if (actual !== pinned) {
    throw new Error(
      `${name} has the checksum ${actual}, but ${pinnedIn} requires ${pinned ?? 'an entry for it'}. The download is corrupt or was replaced: check your package mirror and retry.`,
    );
  }
}
