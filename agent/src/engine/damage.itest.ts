import { randomBytes } from 'node:crypto';
import { existsSync, openSync, readFileSync, readdirSync, statSync, writeSync, closeSync } from 'node:fs';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';

import { until } from '@skep/kernel/testing';
import { ContentStore } from '@skep/oci';
import { buildArchive, buildImage, startRegistry, type RegistryProcess } from '@skep/oci/testing';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { mount, unmount } from './runtime/system-calls.ts';
import { EngineFixture } from './testing/engine-fixture.ts';

/*
 * Checks that a full disk or a corrupt file produces a clear error, affects nothing else, and is repaired by another
 * pull. The data root is a small tmpfs, and the tests flip bits in the store's files.
 */

const LAYER_BYTES = 7_000_000;
const DISK_BYTES = 40 * 1024 * 1024;

let outside: string;
let disk: string;
let registry: RegistryProcess;
let fixture: EngineFixture;

beforeEach(async () => {
  outside = await mkdtemp(join(tmpdir(), 'skep-damage-'));
  disk = join(outside, 'disk');
  await mkdir(disk);
  mount({ source: 'tmpfs', target: disk, type: 'tmpfs', data: `size=${String(DISK_BYTES)}` });
  registry = await startRegistry({ directory: join(outside, 'registry') });
  fixture = await EngineFixture.create({ dataRoot: disk });
  await fixture.loadBusybox();
});

afterEach(async () => {
  const left = await fixture.destroy();
  await registry.stop();
  unmount(disk);
  await rm(outside, { recursive: true, force: true });
  expect(left).toEqual([]);
});

/** Pushes an image with random layers to the registry, using a second engine that has enough disk space. */
async function publish(name: string, layers: number, layerBytes = LAYER_BYTES): Promise<string> {
  const reference = `${registry.domain}/${name}:1`;
  const image = buildImage({
    layers: Array.from({ length: layers }, (_, index) => [
      { path: `file-${String(index)}`, type: 'file' as const, content: randomBytes(layerBytes) },
    ]),
  });
  const other = await EngineFixture.create();
  await other.engine.images.load(Readable.from([buildArchive(image, [reference])]));
  await other.engine.images.push(reference);
  expect(await other.destroy()).toEqual([]);
  return reference;
}

/** Asserts that every blob matches its digest and that no partial files remain. */
async function expectIntactStore(): Promise<void> {
  const content = await ContentStore.open(join(disk, 'engine', 'content'));
  for (const digest of await content.list()) {
    expect(await content.verify(digest), digest).toBe(true);
  }
  for (const directory of ['content/ingest', 'incoming', 'scratch']) {
    expect(readdirSync(join(disk, 'engine', directory)), directory).toEqual([]);
  }
}

test.each([
  { when: 'during a pull', layers: 6, layerBytes: LAYER_BYTES },
  { when: 'while a layer is unpacked', layers: 1, layerBytes: 25_000_000 },
])('fails cleanly when the disk fills up $when', async ({ layers, layerBytes }) => {
  const large = await publish('large', layers, layerBytes);
  const small = await publish('small', 1);
  await expect(fixture.engine.images.pull(large)).rejects.toMatchObject({
    code: 'resource_exhausted',
    message: expect.stringMatching(
      /no space left on the disk for .*: remove images or add disk space/,
    ) as string,
  });
  await expectIntactStore();
  await fixture.engine.images.pull(small);
  expect((await fixture.engine.images.inspect(small)).id).toMatch(/^sha256:/);
  await expectIntactStore();
});

test('fails cleanly when the disk is full while image metadata is written', async () => {
  const small = await publish('small', 1);
  const { containers } = fixture.engine;
  const { id } = await containers.create({
    image: 'busybox',
    network: { mode: 'none' },
    cmd: ['sh', '-c', 'cat /dev/zero > /f'],
  });
  await containers.start(id);
  await containers.wait(id, 'not-running');
  await expect(fixture.engine.images.pull(small)).rejects.toMatchObject({ code: 'resource_exhausted' });
  await expectIntactStore();
  await containers.remove(id, {});
  await fixture.engine.images.pull(small);
  await expectIntactStore();
});

test('records the exit of a container that fills the disk', async () => {
  const { containers } = fixture.engine;
  const { id } = await containers.create({
    image: 'busybox',
    network: { mode: 'none' },
    cmd: ['sh', '-c', 'echo begin; cat /dev/zero > /f; echo "code $?" > /dev/null; rm /f; echo end; exit 9'],
  });
  await containers.start(id);
  expect((await containers.wait(id, 'not-running')).exitCode).toBe(9);
  const filler = await containers.create({
    image: 'busybox',
    network: { mode: 'none' },
    cmd: ['sh', '-c', 'cat /dev/zero > /f; exit 7'],
  });
  await containers.start(filler.id);
  expect((await containers.wait(filler.id, 'not-running')).exitCode).toBe(7);
  await fixture.close();
  const engine = await fixture.open();
  expect((await engine.containers.inspect(id)).state).toMatchObject({ status: 'exited', exitCode: 9 });
  await until(async () => (await engine.containers.inspect(filler.id)).state.status === 'exited');
  expect((await engine.containers.inspect(filler.id)).state).toMatchObject({ status: 'exited', exitCode: 7 });
  // Removing the container frees the space.
  await engine.containers.remove(filler.id, {});
  await engine.containers.start(id);
  expect((await engine.containers.wait(id, 'not-running')).exitCode).toBe(9);
});

test('detects a corrupt blob by its digest and downloads it again', async () => {
  const reference = await publish('small', 1);
  const { engine } = fixture;
  await engine.images.pull(reference);
  const { id } = await engine.images.inspect(reference);
  const blobs = join(disk, 'engine', 'content', 'blobs', 'sha256');
  const config = join(blobs, id.slice('sha256:'.length));
  const layer = readdirSync(blobs)
    .map((name) => join(blobs, name))
    .find((path) => statSync(path).size >= LAYER_BYTES);
  for (const path of [config, layer ?? '']) {
    flipBit(path);
    // Remove the unpacked layer, as after an interrupted pull.
    await engine.images.remove(reference, {}).catch(() => undefined);
    flipBit(path);
    await engine.images.pull(reference);
    await expectIntactStore();
  }
  expect(existsSync(config)).toBe(true);
});

test('opens with a corrupt blob and repairs it on the next pull', async () => {
  const reference = await publish('small', 1);
  await fixture.engine.images.pull(reference);
  const { id } = await fixture.engine.images.inspect(reference);
  await fixture.close();
  flipBit(join(disk, 'engine', 'content', 'blobs', 'sha256', id.slice('sha256:'.length)));
  const engine = await fixture.open();
  await engine.images.pull(reference);
  expect((await engine.images.inspect(reference)).id).toBe(id);
  await expectIntactStore();
});

test('reports an image without its unpacked layer as absent, so that a task pulls it again', async () => {
  const reference = await publish('small', 1);
  await fixture.engine.images.pull(reference);
  await fixture.close();
  await rm(join(disk, 'engine', 'l'), { recursive: true });
  const { images } = await fixture.open();
  expect(await images.has(reference)).toBe(false);
  await images.pull(reference);
  expect(await images.has(reference)).toBe(true);
});

/** Flips one bit in the middle of a file, if the file exists. */
function flipBit(path: string): void {
  if (!existsSync(path)) {
    return;
  }
  const middle = statSync(path).size >> 1;
  const byte = readFileSync(path)[middle] ?? 0;
  const fd = openSync(path, 'r+');
  writeSync(fd, Buffer.from([byte ^ 1]), 0, 1, middle);
  closeSync(fd);
}
