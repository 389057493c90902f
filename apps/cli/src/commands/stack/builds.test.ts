import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';

import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { SwarmError } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import type { BuildLine } from '../build/build.ts';
import { printPlannedBuilds, withBuiltImages, withExistingImages } from './builds.ts';
import { readInput, type FileOptions } from './input.ts';

const TEXT = `services:
  web:
    image: shop:1
    build: { context: ./web, args: [A, B=2], labels: { a: b }, target: dev, tags: [shop:new], shm_size: 1m,
             ulimits: { nofile: 9 }, network: none, extra_hosts: [a=1.2.3.4], no_cache: true, pull: true,
             platforms: [linux/amd64], cache_from: [shop:0] }
  other:
    build: { context: ./other, dockerfile: ../Dockerfile.other }
  plain: { image: nginx }
`;

interface Host {
  readonly lines?: (path: string) => readonly BuildLine[];
  readonly warnings?: readonly { path: string; message: string }[];
  readonly blockers?: readonly { message: string }[];
  readonly running?: readonly string[];
  readonly images?: Readonly<Record<string, string>>;
  readonly isRemote?: boolean;
  readonly project?: string;
}

const FILE_SET = { SKEP_COMPOSE_FILES: 'compose.yaml' };
let folder = '';
let stderr = '';
let calls: string[] = [];
let archives: Buffer[] = [];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'skep-builds-'));
  [stderr, calls, archives] = ['', [], []];
  for (const name of ['web', 'other']) {
    mkdirSync(join(folder, name));
    writeFileSync(join(folder, name, 'Dockerfile'), 'FROM busybox\n');
  }
  writeFileSync(join(folder, 'Dockerfile.other'), 'FROM outside\n');
  writeFileSync(join(folder, 'other', '.dockerignore'), 'node_modules\n');
  writeFileSync(join(folder, 'compose.yaml'), TEXT);
  vi.stubEnv('A', '1');
  vi.spyOn(process.stderr, 'write').mockImplementation((chunk) => {
    stderr += String(chunk);
    return true;
  });
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

const read = (options: FileOptions = {}) =>
  readInput('shop', { composeFile: [join(folder, 'compose.yaml')], ...options });

const built = (id: string): BuildLine[] => [
  { stream: 'Step 1/1 : FROM busybox\n' },
  { aux: { ID: `sha256:${id}` } },
];
const FIRST = 'a'.repeat(64);
const SECOND = 'b'.repeat(64);
const linesFor = (path: string): BuildLine[] => built(path.includes('shop%3A1') ? FIRST : SECOND);

/** Fakes the engine and manager calls that builds make. */
function connectionTo(host: Host): Connection {
  const { lines = linesFor, warnings = [], blockers = [], running = [], images = {} } = host;
  const responses: Readonly<Record<string, unknown>> = {
    planStack: { warnings, blockers },
    listServices: { items: running.map((image) => ({ spec: { task: { container: { image } } } })) },
  };
  const fake = {
    target: { kind: host.isRemote === true ? 'tls' : 'socket', project: host.project },
    client: {
      call: (name: string) => {
        calls.push(name);
        return Promise.resolve(responses[name]);
      },
    },
    engine: (_method: string, path: string) => {
      const name = /^\/images\/(.*)\/json\?manifests=1$/.exec(path)?.[1] ?? '';
      const id = name.startsWith('sha256:') ? name : images[name];
      return id === undefined
        ? Promise.reject(new SwarmError('not_found', 'No such image'))
        : Promise.resolve({ Id: id, RepoDigests: [], Descriptor: { digest: id } });
    },
    engineStream: async (path: string, archive: Readable) => {
      calls.push(path);
      archives.push(await buffer(archive));
      return lines(path);
    },
  };
  return fake as unknown as Connection;
}

const deploy = (host: Host, options?: FileOptions) =>
  withBuiltImages({ connection: connectionTo(host), stack: 'shop', input: read(options) }, {}, false);

describe('a deploy', () => {
  test('builds each image and pins it by digest', async () => {
    const { variables, source } = await deploy({});
    expect(source).toBe(TEXT);
    expect(variables).toEqual({
      ...FILE_SET,
      STACK_IMAGES: `shop-other@sha256:${SECOND} shop:1@sha256:${FIRST}`,
    });
    const [first = '', second = ''] = calls.filter((path) => path.startsWith('/build?'));
    const query = new URLSearchParams(first.slice('/build?'.length));
    expect(Object.fromEntries(query)).toEqual({
      t: 'shop:new',
      deployed: '[]',
      target: 'dev',
      platform: 'linux/amd64',
      networkmode: 'none',
      nocache: '1',
      pull: '1',
      buildargs: '{"A":"1","B":"2"}',
      labels: '{"a":"b"}',
      cachefrom: '["shop:0"]',
      extrahosts: 'a:1.2.3.4',
      shmsize: '1048576',
      ulimits: '[{"Name":"nofile","Soft":9,"Hard":9}]',
    });
    expect(query.getAll('t')).toEqual(['shop:1', 'shop:new']);
    expect(second).toContain('dockerfile=.swarm.Dockerfile');
    expect(archives[1]?.includes('FROM outside')).toBe(true);
    expect(archives[1]?.includes('node_modules\n\n.swarm.Dockerfile\n')).toBe(true);
    expect(stderr).toBe(
      'building web (shop:1)\n  up to date: all steps are cached\n' +
        'building other (shop-other)\n  up to date: all steps are cached\n',
    );
  });

  test('tags the images of a project with its prefix, and finds them again', async () => {
    const { variables } = await deploy({ project: 'staging' });
    expect(variables['STACK_IMAGES']).toContain(` shop:1@sha256:${FIRST}`);
    expect(calls.join()).toContain('t=staging--shop%3A1&t=staging--shop%3Anew');
    const running = [`staging--shop:1@sha256:${SECOND}`];
    const connection = connectionTo({ project: 'staging', running, images: { 'shop:1': `sha256:${FIRST}` } });
    const text = await withExistingImages({ connection, stack: 'shop', input: read({ build: false }) });
    expect(text.variables).toEqual({ ...FILE_SET, STACK_IMAGES: `shop:1@sha256:${SECOND}` });
  });

  test('stops at the first failed build', async () => {
    const lines = (): BuildLine[] => [
      { stream: 'Step 1/2 : FROM busybox\n' },
      { errorDetail: { message: "The command 'make' returned a non-zero code: 2" } },
    ];
    await expect(deploy({ lines })).rejects.toThrow(
      "failed to build web, so nothing was deployed: The command 'make' returned",
    );
    expect(stderr).toContain('Step 1/2 : FROM busybox\n');
    expect(calls.filter((path) => path.startsWith('/build?'))).toHaveLength(1);
  });

  test.each<[string, Host, string]>([['a blocker', { blockers: [{ message: 'no room' }] }, 'no room']])(
    'does not build with %s',
    async (_name, host, message) => {
      await expect(deploy(host)).rejects.toThrow(message);
      expect(calls.filter((path) => path.startsWith('/build?'))).toEqual([]);
    },
  );
});

describe('without a build', () => {
  const running = [`shop-other@sha256:${SECOND}`, 'nginx'];

  test('prefers local images, then the deployed ones', async () => {
    const input = read({ build: false });
    expect([input.builds, stderr]).toEqual([[], '']);
    const connection = connectionTo({ running, images: { 'shop:1': `sha256:${FIRST}` } });
    const { variables } = await withExistingImages({ connection, stack: 'shop', input });
    expect(variables).toEqual({
      ...FILE_SET,
      STACK_IMAGES: `shop-other@sha256:${SECOND} shop:1@sha256:${FIRST}`,
    });
    const remote = connectionTo({ running, isRemote: true });
    const text = await withExistingImages({ connection: remote, stack: 'shop', input });
    expect(text.variables).toEqual({ ...FILE_SET, STACK_IMAGES: `shop-other@sha256:${SECOND}` });
  });

  test('a plan lists the builds', () => {
    printPlannedBuilds(read());
    expect(stderr).toBe(
      'a deploy will build web from ./web: shop:1\na deploy will build other from ./other: shop-other\n',
    );
  });
});
