import { Readable } from 'node:stream';

import { buildTar, startRegistry, type RegistryProcess } from '@skep/oci/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';

import type { BuildRequest, BuildSource } from '../api/build-api.ts';
import { EngineFixture } from '../testing/engine-fixture.ts';

type Files = Readonly<Record<string, string>>;
type Change = Partial<BuildRequest> & { readonly files?: Files; readonly extra?: Files };

const POINTER = `version https://git-lfs.github.com/spec/v1\noid sha256:${'a'.repeat(64)}\nsize 12345\n`;
const DOCKERFILE = `ARG MODE=fast
FROM scratch AS assets
COPY --from=extra logo /
FROM scratch AS other
ARG OTHER
COPY README.md /
FROM scratch
ARG VERSION MODE
ENV VERSION=$VERSION MODE=$MODE
COPY --from=assets /logo /
COPY src /src
COPY <<EOF /settings
first
EOF
`;
const FILES = { Dockerfile: DOCKERFILE, '.dockerignore': '**/*.log', 'README.md': '1', 'src/app': '1' };
const edited = (from: string, to: string): Change => ({
  files: { Dockerfile: DOCKERFILE.replace(from, to) },
});

let fixture: EngineFixture;
let registry: RegistryProcess;
let deployed = '';

function archiveOf(files: Files): BuildSource {
  const entries = Object.entries(files).map(([path, content]) => ({ path, type: 'file', content }) as const);
  return { kind: 'archive', archive: Readable.from([buildTar(entries)]) };
}

/** Returns the digest reference of the result. */
async function build({ files, extra, ...request }: Change): Promise<string> {
  const { imageId } = await fixture.engine.builds.build({
    source: archiveOf({ ...FILES, ...files }),
    contexts: { extra: archiveOf({ logo: '1', ...extra }) },
    ...request,
  });
  return `app@${(await fixture.engine.images.inspect(imageId)).manifestDigest}`;
}

async function buildWithoutCache(change: Change): Promise<string> {
  await fixture.engine.builds.pruneCache({ all: true });
  return build(change);
}

beforeAll(async () => {
  fixture = await EngineFixture.create();
  registry = await startRegistry({ directory: `${fixture.root}/registry` });
  deployed = await build({ deployedImages: [] });
});

afterAll(async () => {
  await registry.stop();
  expect(await fixture.destroy()).toEqual([]);
});

test.each<[string, Change]>([
  ['nothing', {}],
  ['a file that the target does not copy', { files: { 'README.md': '2' } }],
  ['an ignored file', { files: { 'src/debug.log': '2' } }],
  ['an unread file of another context', { extra: { notes: '2' } }],
  ['the argument of another stage', { buildArgs: { OTHER: '2', HTTP_PROXY: 'proxy' } }],
  ['another stage', edited('ARG OTHER', '# A comment\nFROM scratch')],
  ['the user', { cacheScope: 'bob' }],
])('keeps the deployed image after a change of %s', async (_name, change) => {
  expect(await buildWithoutCache({ deployedImages: [deployed], ...change })).toBe(deployed);
});

test.each<[string, Change]>([
  ['a copied file', { files: { 'src/app': '2' } }],
  ['a file of an earlier stage', { extra: { logo: '2' } }],
  ['.dockerignore', { files: { '.dockerignore': 'src/app' } }],
  ['an argument', { buildArgs: { VERSION: '2' } }],
  ['a global default', edited('MODE=fast', 'MODE=safe')],
  ['a here-document', edited('first', 'second')],
  ['an instruction', edited('ENV ', 'ENV A=1 ')],
  ['the target', { target: 'assets' }],
  ['a label', { labels: { a: '1' } }],
  ['the platform', { platform: 'linux/s390x' }],
  ['nothing, without the cache', { noCache: true }],
  ['nothing, if the image is gone', { deployedImages: [`app@sha256:${'0'.repeat(64)}`] }],
])('builds again after a change of %s', async (_name, change) => {
  expect(await buildWithoutCache({ deployedImages: [deployed], ...change })).not.toBe(deployed);
});

test('keeps an image without keys if the cache gives the same result', async () => {
  const old = await build({});
  expect(await build({ deployedImages: [old] })).toBe(old);
});

test('a new base image counts if it was built here, or with pull', async () => {
  const base = `${registry.domain}/base:1`;
  const buildBase = (version: string) => build({ tags: [base], buildArgs: { VERSION: version } });
  const buildOn = (image: string, change: Change = {}) =>
    buildWithoutCache({ dockerfileText: `FROM ${base}\nCOPY src /app`, deployedImages: [image], ...change });
  await buildBase('1');
  // The registry does not have the base yet.
  const local = await buildOn(deployed, { pull: true, noCache: true });
  await buildBase('2');
  expect(await buildOn(local)).not.toBe(local);

  await fixture.engine.images.push(base);
  const first = await buildOn(local);
  expect(await buildOn(first, { pull: true })).toBe(first);
  await buildBase('3');
  await fixture.engine.images.push(base);
  expect(await buildOn(first)).toBe(first);
  expect(await buildOn(first, { pull: true })).not.toBe(first);
});

test('rejects only the Git LFS pointers that a step reads', async () => {
  const fromGit = { rejectsLfsPointers: true };
  await build({ files: { 'src/video': POINTER } });
  await build({
    ...fromGit,
    files: { 'README.md': POINTER, 'src/a.log': POINTER, 'src/help': `${POINTER}is a pointer` },
  });
  await expect(build({ ...fromGit, files: { 'src/video': POINTER } })).rejects.toThrow(
    /^src\/video is stored in Git LFS/,
  );
  await expect(build({ ...fromGit, extra: { logo: POINTER } })).rejects.toThrow(/^logo is stored in Git LFS/);
});
