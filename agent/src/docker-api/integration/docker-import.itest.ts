import { readdir } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';

import { expect, onTestFinished, test } from 'vitest';

import { SwarmdFixture } from '../testing/swarmd-fixture.ts';
import { rootfs } from '../testing/verbs/image-steps.ts';

const SERVER = `
const server = require('http').createServer(({ url }, response) => {
  response.statusCode = url === '/missing' ? 404 : 200;
  response.end(url === '/text' ? 'text' : Buffer.from(process.argv[1], 'hex'));
}).listen(0, '127.0.0.1', () => console.log('127.0.0.1:' + server.address().port));`;

test('docker import downloads a URL, hides its credentials and leaves no temporary files', async () => {
  const host = await SwarmdFixture.start();
  onTestFinished(() => host.stop());
  const server = host.inNamespaces(process.execPath, [
    '-e',
    SERVER,
    gzipSync(rootfs('hello')).toString('hex'),
  ]);
  onTestFinished(server.stop);
  await expect.poll(server.output, { timeout: 60_000 }).toMatch(/:\d+\n/);
  const address = server.output().trim();

  await host.ok('import', '--change', 'CMD ["x"]', `http://me:secret@${address}/a.tgz?key=secret`, 'app');
  expect(await host.ok('inspect', '--format', '{{.Comment}} {{.Size}} {{.Config.Cmd}}', 'app')).toContain(
    `Imported from http://${address}/a.tgz 5 [x]`,
  );
  expect(await host.fails('import', `http://${address}/missing`, 'bad')).toContain('status 404');
  expect(await host.fails('import', `http://${address}/text`, 'bad')).toMatch(/tar|archive/);
  expect(await host.ok('images', '--quiet', 'bad')).toBe('');
  expect((await readdir(host.root, { recursive: true })).filter((path) => path.includes('/import-'))).toEqual(
    [],
  );
});
