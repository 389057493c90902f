import { SwarmError, isLfsPointer } from '@skep/kernel';

/** Returns the content of a file of the repository. @throws SwarmError `failed_precondition` for a Git LFS pointer. */
export function requireContent(path: string, data: Uint8Array): Uint8Array {
  if (isLfsPointer(data)) {
    throw new SwarmError(
      'failed_precondition',
      `${path} is stored in Git LFS, which Git sync does not fetch; commit the file without LFS, or put it in an image or a volume`,
    );
  }
  return data;
}
