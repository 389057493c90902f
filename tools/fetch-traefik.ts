import { globSync } from 'node:fs';
import { join } from 'node:path';

import { architectureOf } from './package/architecture.ts';
import { download, solve } from './postgres/micromamba.ts';

/** Prints the path of conda-forge's Traefik for the chaos test, after downloading it if necessary. Debian 12 has none. */
const VERSION = '3.7.1';
const CACHE = join(import.meta.dirname, `../.cache/traefik-${VERSION}`);

const findProgram = (): string | undefined => globSync(join(CACHE, 'traefik-*/bin/traefik'))[0];

if (findProgram() === undefined) {
  const architecture = architectureOf(process.arch);
  download(solve(`traefik==${VERSION}`, architecture, CACHE), architecture, CACHE);
}
console.log(findProgram());
