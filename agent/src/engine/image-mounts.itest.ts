import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';

import { buildArchive, buildImage } from '@skep/oci/testing';
import { afterEach, expect, test } from 'vitest';

import { EngineFixture } from './testing/engine-fixture.ts';

const range = [{ containerId: 0, hostId: 1_000_000, size: 65_536 }];
let fixture: EngineFixture;

afterEach(async () => {
  expect(await fixture.destroy()).toEqual([]);
});

async function loadAssets(content: string): Promise<string> {
  const image = buildImage({
    layers: [
      [
        { path: 'data/file', type: 'file', content },
        { path: 'link', type: 'symlink', linkPath: '/data' },
      ],
    ],
  });
  await fixture.engine.images.load(Readable.from([buildArchive(image, ['assets:latest'])]));
  return image.imageId;
}

test.each([
  ['runc', {}],
  ['crun', { idMap: { uids: range, gids: range } }],
])('an image mount is read-only and prevents removal of its image: %s', async (runtime, options) => {
  fixture = await EngineFixture.create(options);
  await fixture.loadBusybox();
  const imageId = await loadAssets('first\n');
  const config = { image: 'busybox', runtime, network: { mode: 'none' }, cmd: ['sleep', '1000'] };
  const mount = { type: 'image', source: 'assets', target: '/all' } as const;
  const id = await fixture.start({
    ...config,
    mounts: [
      mount,
      { ...mount, target: '/dir', subpath: 'link' },
      { ...mount, target: '/file', subpath: 'data/file' },
    ],
  });
  const { containers, images, execs } = fixture.engine;
  await expect(images.remove(imageId, { force: true })).rejects.toThrow('running container');
  await containers.kill(id);
  await loadAssets('second\n');
  await images.prune();
  await expect(images.remove(imageId)).rejects.toThrow('stopped container');
  expect(await text((await containers.getArchive(id, '/dir/file')).tar)).toContain('first');
  await containers.start(id);
  const { output } = await execs.run(id, {
    cmd: ['sh', '-c', 'cat /all/data/file /dir/file /file; stat -c %u /file; touch /dir/a 2>&1'],
  });
  expect(output.toString()).toBe('first\nfirst\nfirst\n0\ntouch: /dir/a: Read-only file system\n');
  await expect(fixture.start({ ...config, mounts: [{ ...mount, subpath: 'etc' }] })).rejects.toThrow(
    'cannot find the subpath etc in image assets',
  );
  await expect(fixture.start({ ...config, mounts: [{ ...mount, source: 'missing' }] })).rejects.toThrow(
    'No such image',
  );
  await containers.remove(id, { force: true });
  await images.remove(imageId);
});
