import { z } from 'zod';

/**
 * A file at or below a mounted path. The client sends the listing under the key `path/`, before the parser requests any
 * contents.
 */
const ListedFile = z.strictObject({
  /** Relative to the mounted path; empty for the path itself. */
  path: z
    .string()
    .max(4096)
    .refine((path) => !path.split('/').includes('..')),
  size: z.int().nonnegative(),
  /** Permission bits. If mode and owner are unknown, the file is world-readable. */
  mode: z.int().min(0).max(0o7777).default(0o644),
  uid: z.int().nonnegative().default(0),
  gid: z.int().nonnegative().default(0),
  /** Set on the last file of a listing that ends before the directory does. */
  hasMore: z.literal(true).optional(),
});
export type ListedFile = z.output<typeof ListedFile>;

const Listing = z.array(ListedFile).max(1000);

export function formatListing(files: readonly z.input<typeof ListedFile>[]): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(files));
}

/** Returns undefined for an invalid listing. */
export function parseListing(bytes: Uint8Array): ListedFile[] | undefined {
  try {
    return Listing.safeParse(JSON.parse(new TextDecoder().decode(bytes))).data;
  } catch {
    return undefined;
  }
}

/** Returns the key of a path's listing among the stack's files. */
export function listingName(path: string): string {
  return `${path === '' ? '.' : path}/`;
}
