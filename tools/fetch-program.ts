// Prints the path of a program that tests need, after downloading it from conda-forge if necessary.
import { globSync } from 'node:fs';
import { join } from 'node:path';

import { download, solve } from './conda/micromamba.ts';
import { architectureOf } from './package/architecture.ts';

/** Debian 12 lacks these programs, except rclone, whose version there has no `serve s3`. */
const VERSIONS: Readonly<Record<string, string>> = {
  gitea: '1.25.5',
  'oauth2-proxy': '7.15.1',
  rclone: '1.73.3',
  sops: '3.13.1',
  traefik: '3.7.1',
  vault: '2.0.1',
};

const name = process.argv[2] ?? '';
const version = VERSIONS[name];
if (version === undefined) {
  throw new Error(`usage: node tools/fetch-program.ts ${Object.keys(VERSIONS).join('|')}`);
}
const packageName = name === 'sops' ? 'go-sops' : name;
const cache = join(import.meta.dirname, `../.cache/${name}-${version}`);

const findProgram = (): string | undefined => globSync(join(cache, `${packageName}-*/bin/${name}`))[0];

if (findProgram() === undefined) {
  const architecture = architectureOf(process.arch);
  download(
    solve(`${packageName}==${version}`, architecture, cache),
    architecture,
    cache,
    "conda-forge's index",
  );
}
console.log(findProgram());
