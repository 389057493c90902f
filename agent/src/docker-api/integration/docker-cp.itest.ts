import { mkdirSync, mkdtempSync, readFileSync, readdirSync, readlinkSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';

import { buildTar } from '@skep/oci/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { SwarmdFixture, hasDockerCli } from '../testing/swarmd-fixture.ts';

const SETUP = `cd /app; mkdir r1; printf release >r1/f; printf volume >data/f; printf nested >data/inner/f
  ln -s r1 current; ln -s /app/data storage; ln -s /app/r1 data/back; ln -s gone broken; ln -s new pending
  chown 70:70 data; chmod 700 data`;

describe.skipIf(!hasDockerCli())('docker cp', () => {
  let host: SwarmdFixture;
  let local = '';

  beforeAll(async () => {
    host = await SwarmdFixture.start();
    local = join(host.root, 'local');
    mkdirSync(local);
    writeFileSync(join(local, 'sent'), 'sent');
  });

  afterAll(() => host.stop());

  const newPath = (): string => join(mkdtempSync(join(host.root, 'cp-')), 'copy');
  const archiveOf = (path: string) => ({
    input: Buffer.from(buildTar([{ path, type: 'file', content: 'tar' }])),
  });

  async function download(...source: string[]): Promise<string> {
    const copy = newPath();
    await host.ok('cp', ...source, copy);
    return copy;
  }

  describe.each(['running', 'stopped'])('with a %s container', (name) => {
    const inVolumes = (script: string): Promise<string> =>
      host.ok('run', '--rm', '--network=none', '--volumes-from', name, 'busybox', 'sh', '-c', script);

    beforeAll(async () => {
      const mounts = ['/app/data/inner', '/app/data', `${local}/sent:/app/file`, `${local}:/app/locked:ro`];
      const flags = ['--name', name, '--hostname=box', ...mounts.map((mount) => `--volume=${mount}`)];
      await host.ok('run', '-d', ...flags, 'busybox', 'sleep', '1000');
      await host.ok('exec', name, 'sh', '-ec', SETUP);
      if (name === 'stopped') {
        await host.ok('stop', '-t0', name);
      }
    });

    test.each([
      ['/app/current/', 'f', 'release'],
      ['/app/current/.', 'f', 'release'],
      ['app/current/f', '', 'release'],
      ['/app/storage/', 'f', 'volume'],
      ['/app/data/back/', 'f', 'release'],
      ['/app', 'data/inner/f', 'nested'],
      ['/app/file', '', 'sent'],
      ['/etc/hostname', '', 'box\n'],
      ['/', 'app/data/f', 'volume'],
      ['/.', 'app/data/f', 'volume'],
    ])('reads %s', async (source, file, content) => {
      expect(readFileSync(join(await download(`${name}:${source}`), file), 'utf8')).toBe(content);
    });

    test('follows a final link only with -L', async () => {
      expect(readlinkSync(await download(`${name}:/app/current`))).toBe('r1');
      expect(readdirSync(await download('-L', `${name}:/app/data/back`))).toEqual(['f']);
    });

    test.each(['/app/broken', '/app/broken/', '/app/r1/f/', '/app/r1/f/.'])(
      'does not find %s',
      async (path) => {
        expect(await host.fails('cp', '-L', `${name}:${path}`, newPath())).toContain(
          'Could not find the file',
        );
      },
    );

    test('writes to a volume through a link or its parent, and keeps its owner and mode', async () => {
      await host.ok('cp', `${local}/.`, `${name}:/app/storage/`);
      await host.docker(['cp', '-', `${name}:/`], archiveOf('app/data/tar'));
      expect(await inVolumes('cd /app/data; stat -c "%a %u:%g" .; cat sent tar')).toBe('700 70:70\nsenttar');
    });

    test('creates the target of a dangling link', async () => {
      await host.ok('cp', `${local}/sent`, `${name}:/app/pending`);
      expect(readFileSync(await download(`${name}:/app/new`), 'utf8')).toBe('sent');
    });

    test('does not write to a read-only mount through its parent', async () => {
      const { stderr } = await host.docker(['cp', '-', `${name}:/app`], archiveOf('locked/tar'));
      expect(stderr).toContain('read-only');
      expect(readdirSync(local)).toEqual(['sent']);
    });
  });

  test('rejects the files of the kernel', async () => {
    const id = await host.ok('run', '-d', 'busybox', 'sleep', '1000');
    for (const path of ['/proc/1/status', '/proc/1', '/sys/class/net/lo/mtu']) {
      expect(await host.fails('cp', `${id}:${path}`, newPath())).toContain('the kernel generates');
    }
  });

  test('writes to the volume of a container that has never started, and leaves no mount', async () => {
    const id = await host.ok('create', '-v', '/new/data', 'busybox', 'cat', '/new/data/tar');
    await host.docker(['cp', '-', `${id}:/`], archiveOf('new/data/tar'));
    expect(await host.ok('start', '-a', id)).toBe('tar');
    expect(readFileSync(`/proc/${host.pid}/mounts`, 'utf8')).not.toContain('file-views');
  });

  test('a crash during a copy leaves no mount, and keeps the mounted files', async () => {
    const id = await host.ok('create', '-v', `${local}:/data`, 'busybox');
    const mounts = (): string => readFileSync(`/proc/${host.pid}/mounts`, 'utf8');
    const upload = request({
      socketPath: host.socketPath,
      method: 'PUT',
      path: `/containers/${id}/archive?path=/`,
    });
    upload.on('error', () => undefined).flushHeaders();
    await expect.poll(mounts, { timeout: 20_000 }).toMatch(/file-views\S+\/root\/data/);
    await host.killDaemon();
    await host.startDaemon();
    expect(mounts()).not.toContain('file-views');
    expect(readdirSync(local)).toEqual(['sent']);
  });
});
