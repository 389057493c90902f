import type { NodeImage, RpcRequest, RpcResponse } from '@skep/wire';
import { beforeEach, expect, test } from 'vitest';

import type { RpcContext } from '../../transport/rpc-server.ts';
import { RpcLoopback } from '../../transport/testing/rpc-loopback.ts';
import { MiniCluster } from '../loops/testing/mini-cluster.ts';
import { ImageIndex } from './image-index.ts';
import { ImageService } from './image-service.ts';
import { PULLED, anImage } from './testing/copies.ts';

let nowMs: number;
let cluster: MiniCluster;
let index: ImageIndex;
let service: ImageService;

beforeEach(() => {
  nowMs = 1_000;
  cluster = new MiniCluster();
  index = new ImageIndex();
  ['n1', 'n2', 'n3'].forEach((id) => {
    cluster.addNode(id);
  });
  service = new ImageService({
    clock: { nowMs: () => nowMs, monotonicMs: () => nowMs },
    index,
    random: () => 0,
    view: (fn) => fn(cluster.store.view()),
    readCopy: (packed) => packed,
  });
});

const connectionOf = (nodeId: string): RpcContext => ({
  nodeId,
  channel: {
    id: Number(nodeId.slice(1)),
    peer: undefined,
    query: {},
    remoteAddress: '',
    isOpen: true,
    onClose: () => undefined,
  },
});
const has = (nodeId: string, ...images: NodeImage[]): void => {
  index.record(nodeId, { t: 'images', port: 7946, images });
};
const find = (
  connection: RpcContext,
  image: string,
  changes: Partial<RpcRequest<'findImage'>> = {},
): RpcResponse<'findImage'> =>
  service.find({ image, failedNodes: [], hasRegistryFailed: false, ...changes }, connection);

test('one node pulls from the registry, and the others fetch the image from that node', () => {
  const [first, second] = [connectionOf('n1'), connectionOf('n2')];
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

test('a waiting node retries soon at first, because the check of a tag takes only milliseconds', () => {
  find(connectionOf('n1'), 'app');
  const responses = Array.from({ length: 6 }, () => find(connectionOf('n2'), 'app'));
  expect(responses).toEqual([100, 200, 400, 800, 1000, 1000].map((afterMs) => ({ t: 'wait', afterMs })));
});

test('lists nodes that are still downloading after the node that has the image', () => {
  // These nodes serve images but have none yet.
  ['n1', 'n2'].forEach((id) => {
    has(id);
  });
  has('n3', anImage('a'));
  const connections = [connectionOf('n1'), connectionOf('n2')];
  const sources = connections.map((connection) => find(connection, 'app'));
  expect(sources).toMatchObject([
    { sources: [{ nodeId: 'n3' }] },
    { sources: [{ nodeId: 'n3' }, { nodeId: 'n1' }] },
  ]);
});

test('reports an image as gone only after all nodes have reported, and ignores nodes that are down', () => {
  index.expect('n2', nowMs);
  const search = { hasRegistryFailed: true };
  expect(find(connectionOf('n1'), 'app', search)).toMatchObject({ t: 'wait' });
  has('n2', anImage('a'));
  expect(find(connectionOf('n1'), 'app', search)).toMatchObject({ t: 'nodes' });
  cluster.run((tx) => tx.patch('node', 'n2', { status: { state: 'down', addr: '' } }));
  expect(() => find(connectionOf('n1'), 'app', search)).toThrow('image app is no longer on any node');
});

test("stops waiting for a node's report after the timeout", () => {
  index.expect('n2', nowMs);
  expect(service.resolve({ image: 'app' }, 'n1')).toMatchObject({ t: 'wait' });
  nowMs += 10_000;
  expect(service.resolve({ image: 'app' }, 'n1')).toEqual({ t: 'named' });
});

test('retains images that a rollback or a stack revision needs', () => {
  const untagged = (id: string): NodeImage => anImage(id, { names: [] });
  has('n1', untagged('a'), untagged('b'), untagged('c'));
  const spec = (image: string) => ({
    name: 'web',
    task: { container: { image } },
    mode: { type: 'replicated' as const, replicas: 1 },
  });
  cluster.run((tx) => {
    const rest = { specVersion: 1, changedFrom: 1 };
    tx.create('service', { id: 's1', spec: spec('app:2'), previousSpec: spec('app:1@sha256:m-a'), ...rest });
    const copies = [{ revision: 1, packed: 'image: app@sha256:m-b', payloads: {} }];
    tx.create('stack', {
      id: 'k1',
      name: 'shop',
      revision: 2,
      deployedBy: 'ada',
      releases: { history: [], good: [] },
      copies,
    });
  });
  const images = ['sha256:a', 'sha256:b', 'sha256:c'];
  const response = service.spare({ images }, 'n1');
  expect(response).toMatchObject({ t: 'spare', images: ['sha256:c'] });

  const named = (id: string, tag: string): NodeImage =>
    anImage(id, { names: [`docker.io/library/app:${tag}`] });
  has('n1', named('a', '1'), named('b', '2'), named('c', '3'));
  const spare = (isRequested: boolean) => service.spare({ images, isRequested }, 'n1');
  expect(spare(false)).toMatchObject({ t: 'spare', images: [] });
  expect(spare(true)).toMatchObject({ t: 'spare', images: ['sha256:c'] });
});

test('a tag is superseded once a service needs a newer image of its repository, unless a revision has it', () => {
  const build = (name: string, createdAtMs: number): NodeImage =>
    anImage(name, { names: [`docker.io/library/${name}`], createdAtMs });
  const images = [
    build('app:1', 1),
    build('app:12', 2),
    build('app:3', 3),
    build('app:4', 4),
    build('job:1', 1),
  ];
  has('n1', ...images);
  cluster.run((tx) => {
    const container = { image: 'app:3@sha256:m-app:3' };
    const spec = { name: 'web', task: { container }, mode: { type: 'replicated' as const, replicas: 0 } };
    tx.create('service', { id: 's1', spec, specVersion: 1, changedFrom: 1 });
    const copies = [{ revision: 1, packed: 'image: app:12', payloads: {} }];
    tx.create('stack', {
      id: 'k1',
      name: 'shop',
      revision: 2,
      deployedBy: 'ada',
      releases: { history: [], good: [] },
      copies,
    });
  });
  expect(service.spare({ images: images.map(({ id }) => id) }, 'n1')).toEqual({
    t: 'spare',
    images: [],
    unneeded: ['sha256:app:1', 'sha256:app:12', 'sha256:app:4', 'sha256:job:1'],
    superseded: ['sha256:app:1'],
  });
});

test('rejects a removed node', () => {
  expect(() => find(connectionOf('n9'), 'app')).toThrow('removed');
});

test('the registry pull lease ends when its connection closes', async () => {
  const loopback = new RpcLoopback({ findImage: (request, context) => service.find(request, context) });
  const request = { image: 'app', failedNodes: [], hasRegistryFailed: false };
  const holder = loopback.client('n1').connect();
  expect(await holder.call('findImage', request)).toEqual({ t: 'registry' });
  expect(await loopback.client('n2').call('findImage', request)).toMatchObject({ t: 'wait' });
  holder.close();
  expect(await loopback.client('n2').call('findImage', request)).toEqual({ t: 'registry' });
});
