import { readFileSync, readdirSync } from 'node:fs';

import { mountPoints } from '../volume/local/volume-mount.ts';

// Other tests run on the same machine, so a test may only look at what belongs to its own folder.

/** Returns the mount points below a folder, newest first. */
export function mountsBelow(root: string): string[] {
  return [...mountPoints(readFileSync('/proc/self/mountinfo', 'utf8'))]
    .filter((path) => path.startsWith(`${root}/`))
    .toReversed();
}

/** Returns the id and command line of each process whose command line contains all the texts. */
export function processesWith(...texts: readonly string[]): string[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map((pid) => `process ${pid}: ${commandLine(pid)}`)
    .filter((line) => texts.every((text) => line.includes(text)));
}

function commandLine(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ');
  } catch {
    // The process exited after the listing.
    return '';
  }
}
