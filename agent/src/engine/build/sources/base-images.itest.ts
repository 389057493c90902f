import { writeFile } from 'node:fs/promises';
import { Readable } from 'node:stream';

import { unwrap } from '@skep/kernel';
import { MEDIA_TYPES, RegistryClient, parseReference, platformFromNodeArch } from '@skep/oci';
import { buildTar, startRegistry, type RegistryProcess } from '@skep/oci/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';

import type { BuildRequest } from '../../api/build-api.ts';
import { EngineFixture } from '../../testing/engine-fixture.ts';

const HOST = platformFromNodeArch(process.arch).architecture;

let fixture: EngineFixture;
let registry: RegistryProcess;
/** A multi-platform image. The label `base` of each of its images is that image's architecture. */
let base = '';

async function build(dockerfileText: string, request: Partial<BuildRequest> = {}) {
  const archive = Readable.from([buildTar([{ path: 'file', type: 'file', content: 'x' }])]);
  const source = { kind: 'archive', archive } as const;
  const { imageId } = await fixture.engine.builds.build({ source, dockerfileText, ...request });
  const { architecture, labels } = await fixture.engine.images.inspect(imageId);
  return { architecture, base: labels['base'] };
}

beforeAll(async () => {
  fixture = await EngineFixture.create();
  registry = await startRegistry({ directory: `${fixture.root}/registry` });
  base = `${registry.domain}/base:all`;
  const manifests = [];
  for (const architecture of ['s390x', HOST, 'riscv64']) {
    const tag = `${registry.domain}/base:${architecture}`;
    await build(`FROM scratch\nCOPY file /\nLABEL base=${architecture}`, {
      tags: [tag],
      platform: `linux/${architecture}`,
    });
    const { digest, sizeBytes: size } = await fixture.engine.images.push(tag);
    await fixture.engine.images.remove(tag, {});
    const platform = { os: 'linux', architecture };
    manifests.push({ mediaType: MEDIA_TYPES.ociManifest, digest, size, platform });
  }
  const index = JSON.stringify({ schemaVersion: 2, mediaType: MEDIA_TYPES.ociIndex, manifests });
  const client = new RegistryClient(unwrap(parseReference(base)));
  await client.putManifest('all', Buffer.from(index), MEDIA_TYPES.ociIndex);
  await client.close();
});

afterAll(async () => {
  await registry.stop();
  expect(await fixture.destroy()).toEqual([]);
});

test('each platform gets its own base image, and the tag stays with the host platform', async () => {
  for (const architecture of ['s390x', HOST, 'riscv64']) {
    const built = await build(`FROM ${base}\nCOPY file /copy`, { platform: `linux/${architecture}` });
    expect(built).toEqual({ architecture, base: architecture });
  }
  expect((await fixture.engine.images.inspect(base)).architecture).toBe(HOST);
  await expect(build(`FROM ${base}`, { platform: 'linux/ppc64le' })).rejects.toThrow('linux/ppc64le');
});

test('a build without a platform does not use a local image for another CPU', async () => {
  await fixture.engine.images.pull(base, { platform: 'linux/s390x' });
  expect(await build(`FROM ${base}\nCOPY file /copy`)).toEqual({ architecture: HOST, base: HOST });
  expect((await fixture.engine.images.inspect(base)).architecture).toBe('s390x');
});

test('the error names the platform of a local image that does not fit', async () => {
  const tag = `${registry.domain}/local:1`;
  await build('FROM scratch\nCOPY file /', { tags: [tag], platform: 'linux/s390x' });
  await expect(build(`FROM ${tag}`)).rejects.toThrow('to use the local image, add --platform linux/s390x');
});

test('the build of a project uses its own images, and none of another project', async () => {
  for (const tag of ['staging--app:1', 'production--app:1', 'app:1']) {
    await build(`FROM scratch\nCOPY file /\nLABEL base=${tag}`, { tags: [tag] });
  }
  for (const project of ['staging', 'production']) {
    expect(await build('FROM app:1', { imageScope: { project } })).toMatchObject({
      base: `${project}--app:1`,
    });
  }
  expect(await build('FROM app:1', { imageScope: { project: 'other' } })).toMatchObject({ base: 'app:1' });

  const { manifestDigest } = await fixture.engine.images.inspect('staging--app:1');
  const byDigest = `FROM ${registry.domain}/any@${manifestDigest}`;
  expect(await build(byDigest)).toMatchObject({ base: 'staging--app:1' });
  for (const imageScope of [{ project: 'production' }, { project: 'default', others: ['staging'] }]) {
    for (const text of [
      'FROM staging--app:1',
      'FROM scratch\nCOPY --from=docker.io/library/staging--app:1 / /',
    ]) {
      await expect(build(text, { imageScope })).rejects.toThrow(`is outside project ${imageScope.project}`);
    }
    await expect(build(byDigest, { imageScope })).rejects.toThrow('failed to resolve source metadata');
  }
});

test('the build of a project needs the registry to grant access to an image that the node has', async () => {
  const credentials = { username: 'bee', password: 'hush-hush' };
  const htpasswdFile = `${fixture.root}/htpasswd`;
  await writeFile(htpasswdFile, 'bee:$2b$05$abcdefghijklmnopqrstuu4uoW5CdSDmY8cLkib7pLDRBlvRVo8Pe\n');
  const guarded = await startRegistry({ directory: `${fixture.root}/guarded`, htpasswdFile });
  try {
    const tag = `${guarded.domain}/private:1`;
    await build('FROM scratch\nCOPY file /\nLABEL base=private', { tags: [tag] });
    await fixture.engine.images.push(tag, { credentials });
    const imageScope = { project: 'staging' };
    await expect(build(`FROM ${tag}`, { imageScope })).rejects.toThrow('--share-with staging');
    const request = { imageScope, credentials: () => Promise.resolve(credentials) };
    expect(await build(`FROM ${tag}`, request)).toMatchObject({ base: 'private' });
  } finally {
    await guarded.stop();
  }
});
