import { createHash } from 'node:crypto';
import { mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { testSize } from '@skep/kernel/testing';
import { must } from '@skep/lab';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const CACHE = join(ROOT, '.cache/test-packages');

/** Version of the packages under test. */
export const VERSION = '9.8.7';

/** Covers waiting for another test file's build, and a build with the release's compression on a busy machine. */
export const PACKAGES_TIMEOUT_MS = testSize({ gate: 600_000, soak: 1_800_000 });

/** Sources that end up in the packages, as git pathspecs. */
const SOURCES = ['.', ':!tests', ':!docs', ':!docker-dev'];
/** Build outputs that are copied into the packages. Each build rewrites these files. */
const BUILD_OUTPUTS = ['apps/console/out/index.html', 'agent/dist/swarmd.mjs', 'apps/cli/dist/swarm.mjs'];

/** Runs under a lock: builds unless the cache has the key, then copies. The key is written last, so a killed build is not reused. */
const BUILD_AND_COPY = `
cache=$1 key=$2 destination=$3
shift 3
if [ "$(cat "$cache/key" 2>/dev/null)" != "$key" ]; then
  rm -rf "$cache/key" "$cache/packages"
  "$@" --out "$cache/packages"
  echo "$key" >"$cache/key"
fi
cp -R "$cache/packages" "$destination"
`;

/**
 * Copies the packages of the current sources to `destination`, because the test hosts cannot see the
 * checkout. The packages are built once and cached until a source changes. Test files may call this concurrently.
 */
export async function copyPackages(destination: string): Promise<void> {
  const compression = testSize({ gate: ['--quick'], soak: [] });
  const options = ['--no-build', '--only', 'deb,tar,npm', '--version', VERSION, ...compression];
  const node = [process.execPath, '--disable-warning=ExperimentalWarning'];
  mkdirSync(CACHE, { recursive: true });
  await must([
    ...['flock', CACHE, 'sh', '-ec', BUILD_AND_COPY, 'sh', CACHE, await cacheKey(options), destination],
    ...[...node, join(ROOT, 'tools/package.mjs'), ...options],
  ]);
}

async function cacheKey(options: readonly string[]): Promise<string> {
  const list = ['git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard', '--', ...SOURCES];
  const sources = (await must(list, { cwd: ROOT })).split('\0').filter((path) => path !== '');
  const hash = createHash('sha256').update(options.join(' '));
  for (const path of [...sources.toSorted(), ...BUILD_OUTPUTS]) {
    const stat = statSync(join(ROOT, path), { throwIfNoEntry: false });
    hash.update(JSON.stringify([path, stat?.size, stat?.mtimeMs]));
  }
  return hash.digest('hex');
}
