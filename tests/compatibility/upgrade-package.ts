import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';

/** Writes an empty package of version 9.0.0 into `folder` and returns its path. */
export function writeUpgradePackage(folder: string): string {
  const name = `skep-9.0.0-linux-${process.arch}`;
  mkdirSync(join(folder, name));
  const file = join(folder, 'skep.tar.gz');
  execFileSync('tar', ['-czf', file, '-C', folder, name]);
  return file;
}
