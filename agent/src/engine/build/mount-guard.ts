// Program that the runtime wrapper starts before a RUN step: mount-guard <config.json> <sources.json>.
// It runs in the builder's mount namespace, where the stages are mounted. Nothing of the build runs at that moment,
// so the links cannot change before the runtime mounts. If a source is missing, it prints a message and exits with 1.
import { lstatSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';

import { resolveMounts, type MountSources, type RuntimeMount } from './mount-sources.ts';

function readLink(path: string): string | null | undefined {
  try {
    return lstatSync(path).isSymbolicLink() ? readlinkSync(path) : null;
  } catch {
    return undefined;
  }
}

const [configPath = '', sourcesPath = ''] = process.argv.slice(2);
const config = JSON.parse(readFileSync(configPath, 'utf8')) as { readonly mounts: readonly RuntimeMount[] };
const sources = JSON.parse(readFileSync(sourcesPath, 'utf8')) as MountSources;
const result = resolveMounts(config.mounts, sources, readLink);

if ('missing' in result) {
  writeFileSync(1, `mount source ${JSON.stringify(result.missing)} not found in its context, stage or image`);
  process.exitCode = 1;
} else {
  writeFileSync(configPath, JSON.stringify({ ...config, mounts: result.mounts }));
}
