import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, statSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';

import { getXattr } from '@skep/io/syscalls';
import { buildTar } from '@skep/oci/testing';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';

import type { BuildRequest } from '../api/build-api.ts';
import { EngineFixture } from '../testing/engine-fixture.ts';

let fixture: EngineFixture;

beforeAll(async () => {
  fixture = await EngineFixture.create();
  await fixture.loadBusybox();
});

afterAll(async () => {
  expect(await fixture.destroy()).toEqual([]);
});

/** Returns the root directory of the built image. */
async function build(
  dockerfileText: string,
  request: Partial<BuildRequest> = {},
  context: Parameters<typeof buildTar>[0] = [],
): Promise<string> {
  const { builds } = fixture.engine;
  const source = { kind: 'archive', archive: Readable.from([buildTar(context)]) } as const;
  const { imageId } = await builds.build({ source, dockerfileText, networkMode: 'none', ...request });
  const files = await builds.openFiles(imageId);
  onTestFinished(() => files.close());
  return files.directory;
}

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/f`;
}

const read = (root: string, name = 'f'): string => readFileSync(join(root, name), 'latin1');
const GZIPPED = gzipSync('plain');

test.each<readonly [string, Buffer, string]>([
  ['gzip', GZIPPED, 'plain'],
  ['GZip', GZIPPED, 'plain'],
  ['gzip', Buffer.alloc(0), ''],
  ...['identity', 'x-gzip', 'deflate', 'br', 'zstd', 'gzip, gzip'].map(
    (encoding) => [encoding, GZIPPED, GZIPPED.toString('latin1')] as const,
  ),
])('ADD handles Content-Encoding: %s as Docker does', async (encoding, body, expected) => {
  const url = await serve((_, response) => response.setHeader('content-encoding', encoding).end(body));
  expect(read(await build(`FROM scratch\nADD ${url} /`))).toBe(expected);
});

test('ADD rejects a truncated gzip response', async () => {
  const url = await serve((_, response) =>
    response.setHeader('content-encoding', 'gzip').end(GZIPPED.subarray(0, -4)),
  );
  await expect(build(`FROM scratch\nADD ${url} /`)).rejects.toThrow('failed to download');
});

test('ADD downloads a file again only if its ETag has changed', async () => {
  let etag = '"one"';
  const statuses: number[] = [];
  const url = await serve(({ headers }, response) => {
    response.writeHead(headers['if-none-match'] === etag ? 304 : 200, { etag }).end(etag);
    statuses.push(response.statusCode);
  });
  const add = async (name: string, request: Partial<BuildRequest> = {}): Promise<string> =>
    read(await build(`FROM scratch\nADD ${url} /${name}`, request), name);
  expect([await add('a'), await add('b')]).toEqual([etag, etag]);
  etag = '"two"';
  expect([await add('a'), await add('c')]).toEqual([etag, etag]);
  expect(statuses.splice(0)).toEqual([200, 304, 200, 304]);
  await add('a', { noCache: true });
  await add('a', { cacheScope: 'other' });
  await fixture.engine.builds.pruneCache();
  await add('a');
  expect(statuses).toEqual([200, 200, 200]);
});

test.each(['0.0', '0.1', '1.0'])('ADD unpacks the sparse format %s', async (version) => {
  const cwd = mkdtempSync(join(fixture.root, 'sparse-'));
  const script = `for size in $(seq 16 16 960); do truncate -s \${size}K f; echo $size >>f; done; truncate -s 2M f hole
    echo last >last; tar -c --format=pax --sparse-version=${version} f hole last`;
  const content = execFileSync('sh', ['-ec', script], { cwd });
  expect(content.includes('GNU.sparse')).toBe(true);
  const root = await build('FROM scratch\nADD a.tar /', {}, [{ path: 'a.tar', type: 'file', content }]);
  expect(['f', 'hole', 'last'].filter((name) => read(root, name) !== read(cwd, name))).toEqual([]);
});

test.each([
  ['app:missing', 70, 71],
  ['app:', 70, 0],
  ['app:root', 70, 0],
  ['5:missing', 5, 5],
  ['missing:9', 0, 9],
])('COPY --chown=%s gives %i:%i', async (owner, uid, gid) => {
  const root = await build(`FROM scratch\nCOPY f /etc/passwd\nCOPY --chown=${owner} f /`, {}, [
    { path: 'f', type: 'file', content: 'app:x:70:71::/:/bin/sh\n' },
  ]);
  expect(statSync(join(root, 'f'))).toMatchObject({ uid, gid });
});

test('a .dockerignore past its size limit fails the build', async () => {
  const content = `secret\n#${'a'.repeat(1024 * 1024)}`;
  const context = [{ path: '.dockerignore', type: 'file', content }] as const;
  await expect(build('FROM scratch\nCOPY . /', {}, context)).rejects.toThrow('.dockerignore is larger than');
});

test('COPY --from keeps ACLs and times before 1970', async () => {
  // user::rw-, user:70:r--, group::r--, mask::r--, other::r--
  const acl = Buffer.from(
    '0200000001000600ffffffff020004004600000004000400ffffffff10000400ffffffff20000400ffffffff',
    'hex',
  );
  const [access, inherited] = ['system.posix_acl_access', 'system.posix_acl_default'];
  const modifiedAtMs = Date.UTC(1960, 0);
  const root = await build(
    'FROM scratch AS one\nCOPY . /\nFROM scratch\nCOPY --from=one / /\nCOPY --from=one --chmod=600 f private',
    {},
    [
      // Before its directory, so that it inherits no ACL in the context.
      { path: 'd/plain', type: 'file' },
      { path: 'd', type: 'directory', modifiedAtMs, xattrs: new Map([[inherited, acl]]) },
      { path: 'f', type: 'file', modifiedAtMs, xattrs: new Map([[access, acl]]) },
    ],
  );
  expect([getXattr(`${root}/f`, access), getXattr(`${root}/d`, inherited)]).toEqual([acl, acl]);
  expect(['d', 'f'].map((name) => statSync(join(root, name)).mtimeMs)).toEqual([modifiedAtMs, modifiedAtMs]);
  expect(getXattr(`${root}/d/plain`, access)).toBeUndefined();
  expect(statSync(`${root}/private`).mode).toBe(0o100600);
});

test.each([
  ['a later step', 'FROM scratch\nCOPY --from=one /id /a', '\nCOPY --from=one /id /b'],
  [
    'another stage',
    'FROM scratch AS two\nCOPY --from=one /id /\nFROM one\nCOPY --from=two /id /a\nRUN cp id b',
    '',
  ],
])('an image has one run of a rebuilt stage that %s also reads', async (name, rest, added) => {
  const dockerfile = `FROM busybox AS one\nRUN cat /proc/sys/kernel/random/uuid >/id # ${name}\n${rest}`;
  await build(dockerfile);
  const id = read(await build(dockerfile, { target: 'one', noCache: true }), 'id');
  const root = await build(dockerfile + added);
  expect([read(root, 'a'), read(root, 'b')]).toEqual([id, id]);
});
