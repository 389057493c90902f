import { expect, onTestFinished, test, vi } from 'vitest';

import { parseTemplate } from '@skep/compose';
import type { TemplateRepository } from '@skep/model';

import type { Requester } from '../stacks/stack-ports.ts';
import type { GitEntry } from './git/cat-file.ts';
import { TemplateCatalog, type TemplateCatalogPorts } from './template-catalog.ts';

const WEB = 'services:\n  web:\n    image: web:1\n';
const CALLER = {} as Requester;
const TEAM: TemplateRepository = {
  name: 'team',
  address: 'https://git.example/t.git',
  owner: { kind: 'local', actor: 'local:root', name: 'root' },
};

function setUp(files: Readonly<Record<string, string | Buffer>>) {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const read = (_commit: string, paths: readonly string[]): Promise<Map<string, GitEntry>> => {
    const entries = paths.map((path) => {
      const data = Buffer.from(files[path] ?? '');
      return [path, { type: 'file', size: data.length, data }] as const;
    });
    return Promise.resolve(new Map(entries));
  };
  const git = {
    find: vi.fn(() => Promise.resolve({ name: 'HEAD', commit: 'a' })),
    fetch: vi.fn(() => Promise.resolve({ id: 'a', subject: '' })),
    paths: () => Promise.resolve(Object.keys(files)),
    stat: read,
    read,
    hostKeys: () => Promise.resolve(undefined),
  };
  const ports = {
    clock: { nowMs: () => Date.now(), monotonicMs: () => Date.now() },
    timers: {
      after: (delayMs: number, run: () => void) => {
        const timer = setTimeout(run, delayMs);
        return () => clearTimeout(timer);
      },
    },
    addressCheck: () => undefined,
    compose: { template: (name: string, text: string) => Promise.resolve(parseTemplate(name, text)) },
    withRepository: (_source: unknown, _signal: unknown, work: (opened: object) => unknown) => work(git),
  };
  const catalog = new TemplateCatalog(ports as unknown as TemplateCatalogPorts<Requester>);
  return { git, get: (repository = TEAM) => catalog.get(repository, CALLER) };
}

test('finds templates in any encoding, and reports each invalid file', async () => {
  const { templates, problems } = await setUp({
    'bom.yaml': `\uFEFF${WEB.replaceAll('\n', '\r\n')}`,
    'utf16.yml': Buffer.from(`\uFEFF${WEB}`, 'utf16le'),
    'wiki/docker-compose.yml': 'ignored',
    'wiki/compose.yaml': WEB,
    'wiki/deep/compose.yaml': 'ignored',
    '.gitlab-ci.yml': 'ignored',
    'README.md': 'ignored',
    'bom/compose.yaml': WEB,
    'a b.yaml': WEB,
    'large.yaml': WEB.padEnd(200_000),
    'latin.yaml': Buffer.from(`${WEB}# é`, 'latin1'),
  }).get();
  expect(templates.map(({ name, source }) => [name, source])).toEqual(
    ['bom', 'utf16', 'wiki'].map((name) => [`team/${name}`, WEB]),
  );
  expect(problems.map(({ file, message }) => `${file}: ${message}`)).toEqual([
    expect.stringMatching(/^latin.yaml: .*not valid UTF-8/),
    expect.stringMatching(/^a b.yaml: invalid template name/),
    expect.stringMatching(/^bom\/compose.yaml: bom.yaml has the same template name/),
    expect.stringMatching(/^large.yaml: .* the limit is 128/),
  ]);
});

test.each([
  [101, WEB, 'at most 100 templates'],
  [9, `${WEB}#`.padEnd(128 * 1024, '-'), 'in total'],
])('accepts all but the last of %i files', async (count, text, message) => {
  const files = Array.from({ length: count }, (_, index) => [`t${String(index)}.yaml`, text] as const);
  const { templates, problems } = await setUp(Object.fromEntries(files)).get();
  expect(templates).toHaveLength(count - 1);
  expect(problems).toMatchObject([{ message: expect.stringContaining(message) as unknown }]);
});

test('checks the server once a minute, and fetches again for changed settings', async () => {
  const { git, get } = setUp({ 'web.yaml': WEB });
  const calls = (): number[] => [git.find.mock.calls.length, git.fetch.mock.calls.length];
  await Promise.all([get(), get()]);
  await get();
  expect(calls()).toEqual([1, 1]);
  await vi.advanceTimersByTimeAsync(60_000);
  expect((await get()).fetchedAtMs).toBe(Date.now());
  expect(calls()).toEqual([2, 1]);
  await get({ ...TEAM, ref: 'next' });
  expect(calls()).toEqual([3, 2]);
});

test('a slow server delays a list by three seconds, and its failure keeps the templates', async () => {
  const { git, get } = setUp({ 'web.yaml': WEB });
  const first = await get();
  const slow = Promise.withResolvers<never>();
  git.find.mockReturnValueOnce(slow.promise);
  await vi.advanceTimersByTimeAsync(60_000);
  const [stale] = await Promise.all([get(), vi.advanceTimersByTimeAsync(3000)]);
  expect(stale).toEqual(first);
  slow.reject(new Error('timed out'));
  expect(await get()).toEqual({ ...first, error: 'timed out' });
  await vi.advanceTimersByTimeAsync(60_000);
  expect(await get()).not.toHaveProperty('error');
});
