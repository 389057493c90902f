import { copyFileSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { must } from '@skep/lab';

import type { Release } from '../compatibility/releases.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const GIT = ['git', '-c', 'safe.directory=*'];

/**
 * Returns the path of a release's .deb. The first call builds it from git history, with the release's own packaging tool
 * and lock file, so it needs the npm registry and conda-forge.
 */
export async function buildReleasedDeb({ version, commit }: Release): Promise<string> {
  const cache = join(ROOT, '.cache/released-packages', commit);
  const deb = join(cache, `skep_${version}_amd64.deb`);
  if (existsSync(deb)) {
    return deb;
  }
  // Outside the checkout, so that the build cannot resolve the current npm packages.
  const source = mkdtempSync(join(tmpdir(), 'skep-release-'));
  try {
    await must([...GIT, 'clone', '--quiet', '--shared', '--no-checkout', ROOT, source]);
    await must([...GIT, '-C', source, 'checkout', '--quiet', commit]);
    // The packaging tool imports npm packages.
    const install = "await (await import('./tools/prepare.mjs')).installPackages(console.log)";
    await must([process.execPath, '--input-type=module', '--eval', install], { cwd: source });
    const options = ['--quick', '--only', 'deb', '--version', version];
    await must([process.execPath, 'tools/package.mjs', ...options], { cwd: source });
    mkdirSync(cache, { recursive: true });
    copyFileSync(join(source, 'packages', basename(deb)), `${deb}.tmp`);
    renameSync(`${deb}.tmp`, deb);
    return deb;
  } finally {
    rmSync(source, { recursive: true, force: true });
  }
}
