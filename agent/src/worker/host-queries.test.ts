import { expect, test, vi } from 'vitest';

import { SwarmError } from '@skep/kernel';
import { HOST_RESPONSES, type HostRequest } from '@skep/wire';

import type { EngineApi } from '../engine/api/engine-api.ts';
import type { PullOptions } from '../engine/api/image-api.ts';
import { HostQueryHandler } from './host-queries.ts';
import { PullTracker } from './pull/pull-tracker.ts';

const state = {
  status: 'running',
  pid: 7,
  exitCode: 0,
  isOomKilled: false,
  error: '',
  startedAtMs: 1,
  finishedAtMs: 0,
  health: undefined,
};

const container = (id: string, labels: Record<string, string>) => ({
  id,
  name: id,
  image: 'busybox',
  imageId: 'i1',
  command: ['sh'],
  createdAtMs: 1,
  state,
  labels,
  networkMode: 'bridge',
  interfaces: [],
  exposedPorts: [],
  ports: [{ containerPort: 80, protocol: 'tcp', hostAddress: '0.0.0.0', hostPort: 8080 }],
  mounts: [
    {
      type: 'volume',
      name: 'data',
      source: '/x/_data',
      destination: '/data',
      isReadOnly: false,
      propagation: '',
    },
  ],
});

const taskLabels = { 'com.docker.swarm.task.id': 't1', 'com.docker.swarm.service.name': 'web' };

/** A fake host with a standalone container and a task container, which share an image and a volume. */
function aHost() {
  const all = [container('plain', {}), container('web.1', taskLabels)];
  const volume = { driver: 'local', createdAtMs: 1, labels: {}, isAnonymous: false };
  const done = {
    stop: vi.fn(() => Promise.resolve(true)),
    remove: vi.fn(() => Promise.resolve()),
  };
  const containers = {
    ...done,
    list: () => Promise.resolve(all),
    inspect: (ref: string) => Promise.resolve(all.find(({ id }) => id === ref)),
    usage: () => ({ memoryBytes: 5, cpuSecondsTotal: 0.5, pids: 1 }),
  };
  const images = {
    inspect: () => Promise.resolve({ manifestDigest: 'sha256:m' }),
    list: () =>
      Promise.resolve([
        {
          id: 'i1',
          tags: ['busybox:latest'],
          digests: [],
          createdAtMs: 1,
          sizeBytes: 4,
          labels: {},
          chain: [{ chainId: 'l1', sizeBytes: 4 }],
          architecture: 'amd64',
          os: 'linux',
          containers: 2,
        },
      ]),
  };
  const volumes = {
    list: () =>
      Promise.resolve([
        { ...volume, name: 'data', options: {}, usedBy: ['plain', 'web.1'] },
        {
          ...volume,
          name: 'share',
          options: { type: 'cifs', device: '//nas/share', o: 'username=a,password=secret' },
          usedBy: [],
        },
      ]),
    sizeBytes: () => Promise.resolve(9),
    files: () =>
      Promise.resolve({
        entries: [
          { name: 'd', mode: 0o040755, uid: 0, gid: 0, sizeBytes: 1, modifiedAtMs: 1.5, linkTarget: '' },
          { name: 'l', mode: 0o120777, uid: 0, gid: 0, sizeBytes: 1, modifiedAtMs: 1, linkTarget: 'd' },
        ],
        isTruncated: false,
      }),
  };
  const handler = new HostQueryHandler({ containers, images, volumes } as unknown as EngineApi);
  /** Round-trips the response through the wire schema. */
  const query = async (request: HostRequest): Promise<unknown> =>
    HOST_RESPONSES[request.ask].parse(JSON.parse(JSON.stringify(await handler.handle(request))));
  return { query, done };
}

test('lists containers, images, volumes and files in the wire format, without mount passwords', async () => {
  const { query } = aHost();
  expect(await query({ ask: 'containers' })).toMatchObject([
    { id: 'plain', health: 'none', memoryBytes: 5, mounts: [{ source: 'data', target: '/data' }] },
    { id: 'web.1', taskId: 't1', ports: [{ hostIp: '0.0.0.0', publishedPort: 8080, targetPort: 80 }] },
  ]);
  expect(await query({ ask: 'images' })).toMatchObject([
    { id: 'i1', manifest: 'sha256:m', usedBy: [{ containerId: 'plain', isRunning: true }, { taskId: 't1' }] },
  ]);
  const volumes = await query({ ask: 'volumes', measure: false });
  expect(volumes).toMatchObject([{ usedBy: { length: 2 } }, { mountedFrom: 'cifs //nas/share', usedBy: [] }]);
  expect(JSON.stringify(volumes)).not.toMatch(/secret|sizeBytes/);
  expect(await query({ ask: 'files', volume: 'data', path: '/' })).toMatchObject({
    files: [
      { name: 'd', type: 'folder', mode: 0o755 },
      { name: 'l', type: 'link', linkTarget: 'd' },
    ],
  });
});

test('measures volume sizes on request and caches them', async () => {
  const { query } = aHost();
  await query({ ask: 'volumes', measure: true });
  const [data, share] = (await query({ ask: 'volumes', measure: false })) as object[];
  expect(data).toMatchObject({ sizeBytes: 9, measuredAtMs: expect.any(Number) as number });
  // A network volume is not measured.
  expect(share).not.toHaveProperty('sizeBytes');
});

test('forgets the size of a volume that no longer exists', async () => {
  const data = { name: 'data', driver: 'local', createdAtMs: 1, labels: {}, options: {}, usedBy: [] };
  const list = vi.fn().mockResolvedValueOnce([data]).mockResolvedValueOnce([]).mockResolvedValue([data]);
  const engine = {
    containers: { list: () => Promise.resolve([]) },
    volumes: { list, sizeBytes: () => Promise.resolve(9) },
  };
  const handler = new HostQueryHandler(engine as unknown as EngineApi);
  const volumes = (measure: boolean): Promise<unknown> => handler.handle({ ask: 'volumes', measure });
  expect(await volumes(true)).toMatchObject([{ sizeBytes: 9 }]);
  expect(await volumes(false)).toEqual([]);
  expect(JSON.stringify(await volumes(false))).not.toContain('sizeBytes');
});

test('returns the recent health check results, or none without a health check', async () => {
  const probe = { startedAtMs: 1, finishedAtMs: 2, exitCode: 1, output: 'connection refused' };
  const health = { status: 'unhealthy', failingStreak: 1, log: [probe] };
  const inspect = (ref: string) =>
    Promise.resolve({
      ...container(ref, taskLabels),
      state: ref === 'checked' ? { ...state, health } : state,
    });
  const handler = new HostQueryHandler({ containers: { inspect } } as unknown as EngineApi);
  expect(await handler.handle({ ask: 'probes', container: 'checked' })).toEqual([probe]);
  expect(await handler.handle({ ask: 'probes', container: 'plain' })).toEqual([]);
});

test('stops a standalone container, but rejects changes to a task container', async () => {
  const { query, done } = aHost();
  await query({ ask: 'stopContainer', container: 'plain', timeoutSeconds: 3 });
  expect(done.stop.mock.calls).toEqual([['plain', { timeoutSeconds: 3 }]]);
  await expect(
    query({ ask: 'removeContainer', container: 'web.1', force: true, withVolumes: false }),
  ).rejects.toThrow('web.1 belongs to service web: scale, restart or remove the service instead');
  expect(done.remove).not.toHaveBeenCalled();
});

test('reports the progress of a long pull on each poll, and its failure once', async () => {
  const pulls: { readonly options: PullOptions; readonly end: (error?: Error) => void }[] = [];
  const tracker = new PullTracker(
    (_image, options = {}) =>
      new Promise((resolve, reject) => {
        const end = (error?: Error): void => {
          if (error === undefined) {
            resolve({ digest: '', imageId: '', isNew: true, reference: '' });
          } else {
            reject(error);
          }
        };
        pulls.push({ options, end });
      }),
    5,
  );
  expect(await tracker.follow('busybox', [{ username: 'a' }])).toMatchObject({ isDone: false });
  pulls[0]?.options.onProgress?.({ id: 'l1', status: 'Downloading', currentBytes: 3, totalBytes: 8 });
  expect(await tracker.follow('busybox', [])).toMatchObject({
    isDone: false,
    currentBytes: 3,
    totalBytes: 8,
  });
  // The registry rejects the credentials, so an anonymous pull follows.
  pulls[0]?.end(new SwarmError('unauthenticated', 'no'));
  await expect.poll(() => pulls.length).toBe(2);
  expect(pulls[1]?.options).not.toHaveProperty('credentials');
  pulls[1]?.end(new SwarmError('not_found', 'there is none'));
  await expect(tracker.follow('busybox', [])).rejects.toThrow('there is none');
  const again = tracker.follow('busybox', []);
  pulls[2]?.end();
  expect(await again).toMatchObject({ isDone: true });
});

test('discards an expired pull result', async () => {
  let nowMs = 0;
  const ends: (() => void)[] = [];
  const tracker = new PullTracker(
    () =>
      new Promise((resolve) => {
        ends.push(() => {
          resolve({ digest: '', imageId: '', isNew: true, reference: '' });
        });
      }),
    5,
    () => nowMs,
  );
  expect(await tracker.follow('busybox', [])).toMatchObject({ isDone: false });
  ends[0]?.();
  await new Promise(setImmediate);
  nowMs = 120_000;
  expect(await tracker.follow('busybox', [])).toMatchObject({ isDone: false });
  expect(ends).toHaveLength(2);
});

test("pulls a requested image through the cluster's image source", async () => {
  const pulled = { digest: '', imageId: '', isNew: true, reference: '' };
  const tracker = new PullTracker(
    () => Promise.reject(new SwarmError('not_found', 'in no registry')),
    50,
    Date.now,
    async (image, fromRegistry, { onProgress } = {}) => {
      await Promise.resolve();
      onProgress?.({ id: '', status: 'Pulling from other nodes' });
      return image === 'built' ? pulled : fromRegistry();
    },
  );
  expect(await tracker.follow('built', [])).toEqual({ isDone: true, status: 'Pulling from other nodes' });
  await expect(tracker.follow('unknown', [])).rejects.toThrow('in no registry');
});
