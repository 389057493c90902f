import { mkdir, readdir, rm } from 'node:fs/promises';

/** Creates the scratch directory, and removes the leftovers of interrupted loads and removals. */
export async function emptyScratch(scratch: string): Promise<void> {
  // The directory stays, because it could not be created again on a full disk.
  await mkdir(scratch, { recursive: true, mode: 0o700 });
  for (const name of await readdir(scratch)) {
    await rm(`${scratch}/${name}`, { recursive: true, force: true });
  }
}
