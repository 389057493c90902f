import { once } from 'node:events';
import { mkdirSync, readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { unwrap } from '@skep/kernel';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';

import { GitServer } from '../../../testing/git-server.ts';
import { parseGitAddress } from '../git-address.ts';
import { GitRepository, type GitSource } from './git-repository.ts';

const server = new GitServer();
const PREFIX = `skep-git-test-${String(process.pid)}-`;
const context = () => ({ hostname: 'manager-1', prefix: PREFIX, signal: AbortSignal.timeout(20_000) });

beforeAll(async () => {
  await server.start();
});

afterAll(() => {
  server.stop();
});

const textOf = (data: Uint8Array) => Buffer.from(data).toString();
const source = (more: Partial<GitSource> = {}): GitSource => ({
  address: unwrap(parseGitAddress(server.address())),
  ...more,
});

test('reads the files of the head commit and removes its temporary directory', async () => {
  server.commit({ 'deploy/compose.yaml': 'services: {}\n', 'app.env': 'A=1\n' }, 'First');
  const id = server.commit({ 'app.env': 'A=2\n' }, 'Set A to two');
  const { commit, files } = await GitRepository.use(source(), context(), async (repository) => {
    const ref = await repository.find('main');
    expect(ref).toEqual({ name: 'refs/heads/main', commit: id });
    const fetched = await repository.fetch(ref);
    return {
      commit: fetched,
      files: await repository.read(fetched.id, ['deploy', 'no', 'app.env', 'deploy/compose.yaml']),
    };
  });
  expect(commit).toEqual({ id, subject: 'Set A to two' });
  const texts = [...files].map(([path, entry]) => [path, entry.type === 'file' && textOf(entry.data)]);
  expect(texts).toEqual([
    ['deploy', false],
    ['app.env', 'A=2\n'],
    ['deploy/compose.yaml', 'services: {}\n'],
  ]);
  expect(readdirSync(tmpdir()).filter((name) => name.startsWith(PREFIX))).toEqual([]);
});

test('fetches all files in one request', () => {
  const posts = server.requests.filter((line) => line.startsWith('POST'));
  // Refs, the commit and its files take two protocol round trips each.
  expect(posts.length).toBeLessThanOrEqual(6);
});

const readFiles = (from: GitSource, paths: readonly string[]) =>
  GitRepository.use(from, context(), async (repository) => {
    const { id } = await repository.fetch(await repository.find(undefined));
    return { id, files: await repository.read(id, paths) };
  });
const at = (address: string, more: Partial<GitSource> = {}) =>
  source({ address: unwrap(parseGitAddress(address)), ...more });

test('reads a SHA-256 repository', async () => {
  mkdirSync(join(server.dir, 'long.git'));
  server.git('long', 'init', '--quiet', '--initial-branch=main', '--object-format=sha256');
  const id = server.commit({ 'a.env': 'A=1' }, 'First', 'long');
  expect(id).toHaveLength(64);
  const read = await readFiles(at(server.address('long')), ['a.env']);
  expect([read.id, read.files.get('a.env')]).toMatchObject([id, { size: 3 }]);
});

test('names the file that exceeds the size limit', async () => {
  server.commit({ 'a.env': 'A=1', 'dump.sql': 'x'.repeat(5 * 1024 * 1024) }, 'First', 'large');
  await expect(readFiles(at(server.address('large')), ['a.env', 'dump.sql'])).rejects.toThrow(
    /limited to 4.* in total, and dump\.sql is 5.*; put large files/,
  );
});

test('marks a listing that ends before its directory does', async () => {
  const files = Array.from({ length: 201 }, (_, index) => [`conf/${index === 0 ? '' : 'd/'}${index}`, '']);
  server.commit(Object.fromEntries(files) as Record<string, string>, 'First', 'many');
  const listings = await GitRepository.use(at(server.address('many')), context(), async (repository) => {
    const { id } = await repository.fetch(await repository.find(undefined));
    return [await repository.list(id, 'conf'), await repository.list(id, 'conf/d')];
  });
  expect(listings.map((listed) => listed?.at(-1)?.hasMore)).toEqual([true, undefined]);
});

test('checks the address of a redirect before connecting to it', async () => {
  const front = createServer(({ url = '' }, response) => {
    response.writeHead(302, { location: new URL(url, server.address()).href }).end();
  });
  await once(front.listen(0, '127.0.0.2'), 'listening');
  onTestFinished(() => void front.close());
  const address = `http://127.0.0.2:${String((front.address() as AddressInfo).port)}/shop.git`;
  const blocking = (blocked: string): GitSource =>
    at(address, {
      checkAddress: (_host, ip) => {
        if (ip === blocked) {
          throw new Error(`${ip} is refused`);
        }
      },
    });
  const requests = server.requests.length;
  await expect(readFiles(blocking('127.0.0.1'), [])).rejects.toThrow('127.0.0.1 is refused');
  expect(server.requests).toHaveLength(requests);
  expect((await readFiles(blocking(''), ['app.env'])).files.size).toBe(1);
  front.close();
  await expect(readFiles(blocking(''), [])).rejects.toThrow('manager manager-1 cannot connect to');
});
