import { levelOf } from '@skep/model';
import { type ImageAnswer, type ImageQuestion, type NodeImage } from '@skep/wire';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { MiniCluster } from '../loops/testing/mini-cluster.ts';
import { ImageBook } from './image-book.ts';
import { ImageLines, type ImageLine } from './image-lines.ts';
import { ImageService } from './image-service.ts';
import { PULLED, anImage } from './testing/copies.ts';

let nowMs: number;
let cluster: MiniCluster;
let book: ImageBook;
let service: ImageService;

beforeEach(() => {
  nowMs = 1_000;
  cluster = new MiniCluster();
  book = new ImageBook();
  ['n1', 'n2', 'n3'].forEach((id) => {
    cluster.addNode(id);
  });
  service = new ImageService({
    clock: { nowMs: () => nowMs, monotonicMs: () => nowMs },
    log: pino({ level: 'silent' }),
    book,
    random: () => 0,
    view: (fn) => fn(cluster.store.view()),
    isLeader: () => true,
    leaderAddr: () => undefined,
    readCopy: (packed) => packed,
  });
});

afterEach(() => {
  vi.restoreAllMocks();
});

const lineOf = (nodeId: string): ImageLine => ({ id: Number(nodeId.slice(1)), nodeId });
const has = (nodeId: string, ...images: NodeImage[]): void => {
  book.take(nodeId, { t: 'images', port: 7946, images });
};
const find = (
  line: ImageLine,
  image: string,
  changes: Partial<Extract<ImageQuestion, { t: 'findImage' }>> = {},
): ImageAnswer =>
  service.answer(line, { t: 'findImage', image, failedNodes: [], hasRegistryFailed: false, ...changes });

test('one node asks the registry, and the others get the image from it', () => {
  const [first, second] = [lineOf('n1'), lineOf('n2')];
  expect(find(first, 'app')).toEqual({ t: 'registry' });
  expect(find(second, 'docker.io/library/app:latest')).toMatchObject({ t: 'wait' });
  has('n1', anImage('a', PULLED));
  expect(find(second, 'app')).toMatchObject({
    t: 'nodes',
    manifest: 'sha256:m-a',
    sources: [{ nodeId: 'n1' }],
  });
  expect(find(second, 'app', { failedNodes: ['n1'] })).toEqual({ t: 'registry' });
});

test('who comes later is told of those that are getting it too, behind the one that has it', () => {
  // Each of them has a port by then, and no image.
  ['n1', 'n2'].forEach((id) => {
    has(id);
  });
  has('n3', anImage('a'));
  const lines = [lineOf('n1'), lineOf('n2')];
  vi.spyOn(ImageLines.prototype, 'all').mockImplementation(() => lines.values());
  const sources = lines.map((line) => find(line, 'app'));
  expect(sources).toMatchObject([
    { sources: [{ nodeId: 'n3' }] },
    { sources: [{ nodeId: 'n3' }, { nodeId: 'n1' }] },
  ]);
});

test('an image is nowhere only once every node has told, and one that is down has none', () => {
  book.expect('n2', levelOf('imageSharing'), nowMs);
  const search = { hasRegistryFailed: true };
  expect(find(lineOf('n1'), 'app', search)).toMatchObject({ t: 'wait' });
  has('n2', anImage('a'));
  expect(find(lineOf('n1'), 'app', search)).toMatchObject({ t: 'nodes' });
  cluster.run((tx) => tx.patch('node', 'n2', { status: { state: 'down', addr: '' } }));
  expect(() => find(lineOf('n1'), 'app', search)).toThrow('image app is no longer on any node');
});

test('a node that never tells is waited for no longer than it takes', () => {
  book.expect('n2', levelOf('imageSharing'), nowMs);
  expect(service.answer(lineOf('n1'), { t: 'nameImage', image: 'app' })).toMatchObject({ t: 'wait' });
  nowMs += 10_000;
  expect(service.answer(lineOf('n1'), { t: 'nameImage', image: 'app' })).toEqual({ t: 'named' });
});

test('what a service would go back to stays, as does what a revision of a stack names', () => {
  const left = (id: string): NodeImage => anImage(id, { names: [] });
  has('n1', left('a'), left('b'), left('c'));
  const spec = (image: string) => ({
    name: 'web',
    task: { container: { image } },
    mode: { type: 'replicated' as const, replicas: 1 },
  });
  cluster.run((tx) => {
    const rest = { specVersion: 1, changedFrom: 1 };
    tx.create('service', { id: 's1', spec: spec('app:2'), previousSpec: spec('app:1@sha256:m-a'), ...rest });
    const copies = [{ revision: 1, packed: 'image: app@sha256:m-b', payloads: {} }];
    tx.create('stack', { id: 'k1', name: 'shop', revision: 2, deployedBy: 'ada', copies });
  });
  const images = ['sha256:a', 'sha256:b', 'sha256:c'];
  const answer = service.answer(lineOf('n1'), { t: 'spareImages', images });
  expect(answer).toEqual({ t: 'spare', images: ['sha256:c'] });

  const named = (id: string, tag: string): NodeImage =>
    anImage(id, { names: [`docker.io/library/app:${tag}`] });
  has('n1', named('a', '1'), named('b', '2'), named('c', '3'));
  const spare = (isRequested: boolean) =>
    service.answer(lineOf('n1'), { t: 'spareImages', images, isRequested });
  expect(spare(false)).toEqual({ t: 'spare', images: [] });
  expect(spare(true)).toEqual({ t: 'spare', images: ['sha256:c'] });
});

test('a node that was removed is told nothing', () => {
  expect(() => find(lineOf('n9'), 'app')).toThrow('removed');
});
