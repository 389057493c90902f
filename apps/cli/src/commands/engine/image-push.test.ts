import { expect, test, vi } from 'vitest';

import type { ImageView } from '@skep/contract';

import { createProgram } from '../../program.ts';
import { matchesImage, ambiguousTagWarnings } from './image-names.ts';

const responses: unknown[] = [];
const requests: unknown[] = [];
vi.mock('../../connection/connection.ts', async (original) => ({
  ...(await original<object>()),
  connect: () => ({
    inProject(): unknown {
      return this;
    },
    client: {
      call: (_operation: string, { body }: { body: unknown }) => {
        requests.push(body);
        return Promise.resolve({ nodes: responses.shift() });
      },
    },
  }),
}));

async function run(...argv: string[]): Promise<{ stderr: string; stdout: string; code: unknown }> {
  let [stderr, stdout] = ['', ''];
  const spies = [
    vi.spyOn(process.stderr, 'write').mockImplementation((text) => Boolean((stderr += String(text)))),
    vi.spyOn(process.stdout, 'write').mockImplementation((text) => Boolean((stdout += String(text)))),
  ];
  const before = process.exitCode;
  try {
    await createProgram().parseAsync(['image', 'push', ...argv], { from: 'user' });
    return { stderr, stdout, code: process.exitCode };
  } finally {
    process.exitCode = before;
    spies.forEach((spy) => spy.mockRestore());
  }
}

test('polls until every node is done, and reports a failed node with exit code 1', async () => {
  const [a, b] = ['a', 'b'].map((name) => ({ nodeId: `id-${name}`, node: name, isDone: true, status: '' }));
  responses.push(
    [a, { ...b, isDone: false, status: 'Downloading', currentBytes: 1, totalBytes: 4 }],
    [{ ...b, error: { code: 'resource_exhausted', message: 'the disk is full' } }],
  );
  const { stderr, stdout, code } = await run('--node', 'a', '--node', 'b', 'app:1');
  expect(stderr).toBe('a: done\nb: 25%\nb: failed: the disk is full\n');
  expect([stdout, code]).toEqual(['', 1]);
  expect(requests).toEqual([
    { image: 'app:1', from: '*', nodes: ['a', 'b'] },
    { image: 'app:1', from: '*', nodes: ['id-b'] },
  ]);
  responses.push([a, b]);
  expect(await run('--all-nodes', '--from', 'a', '-q', 'app:1')).toEqual({ stderr: '', stdout: 'app:1\n' });
  expect(requests.at(-1)).toEqual({ image: 'app:1', from: 'a' });
});

test('suggests docker push when no target node is given', async () => {
  await expect(run('registry.example/app:1')).rejects.toThrow(/--all-nodes.*docker push registry.example/);
});

const image = (id: string, node: string): ImageView => ({
  id: `sha256:${id}`,
  tags: ['app:1'],
  digests: [],
  createdAtMs: 1,
  sizeBytes: 1,
  labels: {},
  architecture: 'amd64',
  os: 'linux',
  services: [],
  isUnused: true,
  ambiguousTags: ['app:1'],
  nodes: [{ nodeId: node, node, tags: ['app:1'], usedBy: [] }],
});

test('reports an ambiguous tag once, with the nodes of each image', () => {
  expect(ambiguousTagWarnings([image('aaaa', 'one'), image('bbbb', 'two')])).toEqual([
    'app:1 refers to different images: aaaa on one; bbbb on two. To use one image on all nodes: swarm image push --from NODE --all-nodes app:1',
  ]);
});

test.each([
  ['app', true],
  ['docker.io/library/app:1', true],
  ['aaaa', true],
  ['ap', false],
  ['app:', false],
])('an image app:1 is found by %s: %s', (name, isFound) => {
  expect(matchesImage(image('aaaa', 'one'), name)).toBe(isFound);
});
