import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';

import { buildTar, startRegistry } from '@skep/oci/testing';
import { expect, onTestFinished, test } from 'vitest';

import { EngineFixture } from '../testing/engine-fixture.ts';
import { usedPercent } from './gc-policy.ts';

const MIB = 1024 ** 2;
const ROUNDS = 12;
const HIGH_PERCENT = 70;

test.skipIf(!existsSync('/dev/loop-control'))(
  'pulls and builds of three times the size of the disk succeed, and the images of the user remain',
  async () => {
    const outside = mkdtempSync(join(tmpdir(), 'skep-filling-'));
    const dataRoot = join(outside, 'disk');
    const mount =
      'mkdir disk && truncate -s 64M image && mkfs.ext4 -q -m 0 image && mount -o loop image disk';
    execFileSync('sh', ['-c', mount], { cwd: outside });
    const registry = await startRegistry({ directory: join(outside, 'registry') });
    const failures: unknown[] = [];
    const publisher = await EngineFixture.create();
    const fixture = await EngineFixture.create({
      dataRoot,
      imageGc: { highPercent: HIGH_PERCENT, lowPercent: 55, minAgeMs: 0 },
      onImageGcFailure: (params) => failures.push(params),
    });
    onTestFinished(async () => {
      const left = [...(await fixture.destroy()), ...(await publisher.destroy())];
      await registry.stop();
      spawnSync('umount', ['--lazy', dataRoot]);
      rmSync(outside, { recursive: true, force: true });
      expect(left).toEqual([]);
    });
    const { engine } = fixture;
    const build = (on: EngineFixture, tag: string): Promise<unknown> => {
      const context = buildTar([
        { path: 'Dockerfile', type: 'file', content: 'FROM scratch\nCOPY data /' },
        {
          path: 'data',
          type: 'file',
          content: randomBytes(4 * MIB)
            .toString('latin1')
            .replaceAll(/[^!-~]/g, '.'),
        },
      ]);
      return on.engine.builds.build({
        source: { kind: 'archive', archive: Readable.from([context]) },
        tags: [tag],
      });
    };
    const tags = async (): Promise<string[]> =>
      (await engine.images.list()).flatMap((image) => image.tags).sort();

    await fixture.loadBusybox('loaded:1');
    const stopped = await engine.containers.create({
      image: 'loaded:1',
      cmd: ['true'],
      network: { mode: 'none' },
    });
    for (let round = 0; round < ROUNDS; round += 1) {
      const pulled = `${registry.domain}/app:${String(round)}`;
      await build(publisher, pulled);
      await publisher.engine.images.push(pulled);
      await engine.images.pull(pulled);
      await engine.collectImages();
      await build(fixture, 'built:latest');
      await engine.collectImages();
      expect(usedPercent(statfsSync(dataRoot))).toBeLessThan(HIGH_PERCENT);
    }
    expect(await tags()).toContain(`${registry.domain}/app:${String(ROUNDS - 1)}`);
    expect(await tags()).not.toContain(`${registry.domain}/app:0`);
    expect(failures).toEqual([]);

    // Data that is not the collector's to remove fills the disk.
    for (const name of ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']) {
      writeFileSync(join(dataRoot, `filler-${name}`), Buffer.alloc(4 * MIB, 1));
      await engine.collectImages();
    }
    expect(await tags()).toEqual(['built:latest', 'loaded:1']);
    expect(failures).toEqual([{ threshold: '70' }]);
    execFileSync('sh', ['-c', 'rm filler-*'], { cwd: dataRoot });
    await engine.collectImages();
    expect(failures).toEqual([{ threshold: '70' }, undefined]);
    await engine.containers.start(stopped.id);
    expect((await engine.containers.wait(stopped.id)).exitCode).toBe(0);
  },
);
