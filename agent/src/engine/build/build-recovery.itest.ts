import { hash } from 'node:crypto';
import { createReadStream, existsSync, readFileSync, readdirSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';

import { until } from '@skep/kernel/testing';
import { buildTar } from '@skep/oci/testing';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { migrateBuildCache } from '../../migrations/004-build-cache.ts';
import { EngineFixture } from '../testing/engine-fixture.ts';
import { EngineProcess } from '../testing/engine-process.ts';

let fixture: EngineFixture;
let child: EngineProcess | undefined;

beforeEach(async () => {
  fixture = await EngineFixture.create();
  await fixture.loadBusybox();
});

afterEach(async () => {
  await child?.kill();
  expect(await fixture.destroy()).toEqual([]);
});

async function writeContext(dockerfile: string): Promise<string> {
  const path = `${fixture.root}/context.tar`;
  await writeFile(path, buildTar([{ path: 'Dockerfile', type: 'file', content: dockerfile }]));
  return path;
}

function buildInChild(path: string): EngineProcess {
  const request = {
    source: { kind: 'archive', archive: { file: path } },
    networkMode: 'none',
    tags: ['built'],
  };
  return new EngineProcess(fixture, [{ call: 'builds.build', args: [request] }]);
}

test('a build dies with its daemon, and the next start cleans up after it', async () => {
  // The shell comment lets the leak check attribute the process to this fixture.
  const path = await writeContext(`FROM busybox\nRUN touch /made\nRUN sleep 1000; true # ${fixture.root}`);
  await fixture.close();
  child = buildInChild(path);
  await until(() => fixture.leftovers().some((left) => left.includes('/bin/sh -c sleep 1000')), 60_000);
  await until(() => existsSync(`${fixture.root}/data/engine/builds/steps.json`), 60_000);
  await child.kill();
  await until(() => fixture.leftovers().every((left) => !left.startsWith('process')));

  const engine = await fixture.open();
  const again = await writeContext('FROM busybox\nRUN touch /made\nRUN test -e /made');
  const lines: string[] = [];
  const { imageId } = await engine.builds.build({
    source: { kind: 'archive', archive: createReadStream(again) },
    networkMode: 'none',
    onOutput: (text) => {
      lines.push(text);
    },
  });
  expect(lines.join('')).toContain('Using cache');
  expect(await engine.images.has(imageId)).toBe(true);
  await fixture.close();
  expect(readdirSync(`${fixture.root}/data/engine/builds/work`)).toEqual([]);
  expect(readdirSync(`${fixture.root}/run/engine/files`)).toEqual([]);
});

test('keeps the cache within its size limit', async () => {
  expect(await fixture.destroy()).toEqual([]);
  fixture = await EngineFixture.create({ buildCacheBytesMax: 6_000_000 });
  await fixture.loadBusybox();
  for (const size of [1, 2, 3]) {
    const path = await writeContext(`FROM busybox\nRUN head -c 1500000 /dev/urandom > /file${String(size)}`);
    await fixture.engine.builds.build({
      source: { kind: 'archive', archive: createReadStream(path) },
      networkMode: 'none',
    });
  }
  await fixture.engine.builds.pruneCache({ isPrunable: () => false });
  const bytes = (await fixture.engine.builds.cache()).reduce((sum, record) => sum + record.sizeBytes, 0);
  expect(bytes).toBeGreaterThan(0);
  expect(bytes).toBeLessThanOrEqual(6_000_000);
});

test('a built image survives a crash and a damaged cache index', async () => {
  const path = await writeContext('FROM busybox\nRUN echo built >/file');
  await fixture.close();
  child = buildInChild(path);
  await until(
    () => readFileSync(`${fixture.root}/data/engine/references.json`, 'utf8').includes('/built:'),
    60_000,
  );
  await child.kill();
  await writeFile(`${fixture.root}/data/engine/builds/steps.json`, '{"version":1,"rec');
  await fixture.open();
  expect(await outputOf('FROM built\nRUN cat /file')).toContain('\nbuilt\n');
});

test('the cache mounts of release 0.2.0 are kept, and its step cache is removed', async () => {
  await fixture.close();
  const builds = `${fixture.root}/data/engine/builds`;
  const cache = `${builds}/mounts/${hash('sha256', '/cache').slice(0, 16)}`;
  await mkdir(`${builds}/storage/overlay-images`, { recursive: true });
  await mkdir(cache, { recursive: true });
  await writeFile(`${cache}/file`, 'downloaded\n');
  await migrateBuildCache(`${fixture.root}/data`);
  await fixture.open();
  expect(await outputOf('FROM busybox\nRUN --mount=type=cache,target=/cache cat /cache/file')).toContain(
    'downloaded',
  );
  expect(readdirSync(builds)).not.toContain('storage');
  expect(readdirSync(`${builds}/work`).join()).not.toContain('discarded');
});

async function outputOf(dockerfile: string): Promise<string> {
  let output = '';
  await fixture.engine.builds.build({
    source: { kind: 'archive', archive: createReadStream(await writeContext(dockerfile)) },
    onOutput: (text) => {
      output += text;
    },
  });
  return output;
}
