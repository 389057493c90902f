import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { assertPinned } from './checksums.ts';
import { output } from './command.ts';
import type { LockedPackage } from './licenses.ts';

type Lock = Readonly<Record<string, LockedPackage | undefined>>;

export const lockedPackages = (root: string): Lock =>
  (JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as { readonly packages: Lock }).packages;

/**
 * Returns the directory of a locked npm package. Downloads it to `cache` if it is for another architecture.
 * @throws Error if the download does not match package-lock.json.
 */
export function findPackage(root: string, name: string, cache: string): string {
  const installed = join(root, 'node_modules', name);
  if (existsSync(join(installed, 'package.json'))) {
    return installed;
  }
  const { version = '', integrity } = lockedPackages(root)[`node_modules/${name}`] ?? {};
  const folder = join(cache, name);
  mkdirSync(folder, { recursive: true });
  const pack = ['npm', 'pack', '--loglevel=error', `${name}@${version}`, '--pack-destination', cache];
  const archive = join(cache, output(pack, { cwd: root }).trim());
  const actual = `sha512-${createHash('sha512').update(readFileSync(archive)).digest('base64')}`;
  assertPinned(`${name}@${version}`, actual, integrity, 'package-lock.json');
  output(['tar', '-xzf', archive, '-C', folder, '--strip-components=1']);
  return folder;
}
