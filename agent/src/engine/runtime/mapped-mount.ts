import { closeSync } from 'node:fs';

import { errnoName } from '@skep/io/libc/errno';
import { AT_FDCWD } from '@skep/io/libc/file';
import { mountSetattr, moveMount, openTree } from '@skep/io/libc/mount';
import { SwarmError } from '@skep/kernel';

// ID-mapped mounts (mount_setattr(2)) show the same files with other owners, without a change on disk.
const AT_EMPTY_PATH = 0x1000;
const OPEN_TREE_CLONE = 1;
const O_CLOEXEC = 0o2000000;
const MOVE_MOUNT_F_EMPTY_PATH = 4;
const MOUNT_ATTR_IDMAP = 0x0010_0000n;
/** struct mount_attr: attr_set, attr_clr, propagation, userns_fd. */
const ATTRIBUTES_BYTES = 32;

/**
 * Creates a non-recursive ID-mapped mount of `source` on `target`, with the user namespace's mapping.
 * @throws SwarmError `failed_precondition` with `details.errno` if the kernel or filesystem does not support it.
 */
export function mountMapped(request: {
  readonly source: string;
  readonly target: string;
  readonly userNamespaceFd: number;
}): void {
  const { source, target, userNamespaceFd } = request;
  const tree = check(openTree(AT_FDCWD, source, OPEN_TREE_CLONE | O_CLOEXEC), source);
  try {
    const attributes = Buffer.alloc(ATTRIBUTES_BYTES);
    attributes.writeBigUInt64LE(MOUNT_ATTR_IDMAP, 0);
    attributes.writeBigUInt64LE(BigInt(userNamespaceFd), 24);
    check(mountSetattr(tree, '', AT_EMPTY_PATH, attributes, ATTRIBUTES_BYTES), source);
    check(moveMount(tree, '', AT_FDCWD, target, MOVE_MOUNT_F_EMPTY_PATH), source);
  } finally {
    closeSync(tree);
  }
}

function check(result: number, source: string): number {
  if (result < 0) {
    const errno = errnoName();
    throw new SwarmError(
      'failed_precondition',
      `failed to create an ID-mapped mount of ${source} (${errno})`,
      {
        details: { errno },
      },
    );
  }
  return result;
}
