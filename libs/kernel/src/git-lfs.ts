/** A pointer file of Git LFS is smaller than this. */
export const LFS_POINTER_BYTES_MAX = 1024;

const POINTER =
  /^version https:\/\/(?:git-lfs|hawser)\.github\.com\/spec\/v1\r?\n(?:ext-.*\r?\n)*oid sha256:[0-9a-f]{64}\r?\nsize \d+\s*$/;

/** Whether a file is the placeholder that Git stores for a file in Git LFS. */
export function isLfsPointer(data: Uint8Array): boolean {
  return data.length < LFS_POINTER_BYTES_MAX && POINTER.test(String.fromCharCode(...data));
}
