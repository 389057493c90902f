import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { STREAM_SUBPROTOCOL } from '@skep/contract';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const CHANNEL = '/api/v1/cluster/notification-channels/ops';
const url = 'https://chat.example/hook';
const STANDARD = {
  destination: { type: 'webhook', format: 'slack', url },
  minSeverity: 'error',
  language: 'en',
};
const RELEASED = { place: { type: 'webhook', form: 'slack', url }, least: 'error', language: 'en' };

let cluster: FakeCluster;
let servers: Record<'leader' | 'follower', TestApiServer>;
let headers: Record<string, string>;

function setLeaderLevel(level: number): void {
  cluster.commit((tx) => {
    const { id, manager } = tx.get('node', cluster.first.nodeId)!;
    tx.patch('node', id, { manager: { ...manager!, level } });
  });
}

beforeEach(async () => {
  cluster = new FakeCluster(2);
  setLeaderLevel(7);
  servers = {
    leader: await TestApiServer.start(cluster.first),
    follower: await TestApiServer.start(cluster.managers[1]!),
  };
  headers = await servers.leader.bearer('admin');
});

afterEach(async () => {
  await Promise.all([servers.leader.stop(), servers.follower.stop()]);
});

describe.each(['leader', 'follower'] as const)('through the %s', (name) => {
  const put = (body: unknown) => servers[name].request('PUT', CHANNEL, { headers, body });

  test.each([STANDARD, RELEASED])('accepts %j and returns both names', async (body) => {
    expect((await put(body)).json).toMatchObject({
      item: {
        destination: { type: 'webhook', format: 'slack', host: 'chat.example' },
        place: { type: 'webhook', form: 'slack', host: 'chat.example' },
        minSeverity: 'error',
        least: 'error',
      },
    });
  });

  test.each(['least', 'minSeverity'])(
    'applies an edit of %s to an object that has both names',
    async (field) => {
      await put(STANDARD);
      const { json } = await put({ ...STANDARD, least: 'error', [field]: 'info' });
      expect(json).toMatchObject({ item: { minSeverity: 'info', least: 'info' } });
    },
  );

  test('rejects different edits of both names, and changes nothing', async () => {
    await put(STANDARD);
    // The log index is no measure here, because the first channel makes the notifier write its own state.
    const channels = () => cluster.store.view().cluster()?.notificationChannels;
    const before = channels();
    const response = await put({ ...STANDARD, least: 'info', minSeverity: 'warning' });
    expect(response).toMatchObject({
      status: 400,
      json: { errors: [{ path: 'minSeverity', code: 'conflict' }] },
    });
    expect(channels()).toEqual(before);
  });

  test.each([
    [{ ...STANDARD, destination: { type: 'webhook', format: 'fax', url } }, 'destination.format'],
    [{ ...RELEASED, place: { type: 'webhook', form: 'fax', url } }, 'place.form'],
    [{ ...RELEASED, place: { type: 'webhook', form: 'json' } }, 'place.url'],
  ])('names the invalid field of %j as the request does', async (body, path) => {
    expect((await put(body)).json).toMatchObject({
      detail: expect.stringContaining(path) as string,
      errors: [{ path }],
    });
  });

  test.each(['deployerPermissions', 'deployerRights'])('sets %s, and streams both names', async (field) => {
    const given = ['host.paths'];
    const { json } = await servers[name].request('PATCH', '/api/v1/cluster', {
      headers,
      body: { [field]: given },
    });
    expect(json).toMatchObject({ item: { deployerPermissions: given, deployerRights: given } });
    const socket = await servers[name].socket('/stream', headers, STREAM_SUBPROTOCOL).open();
    socket.send({ t: 'hello', v: 1, topics: ['cluster'] });
    expect((await socket.frame('snap'))['cols']).toEqual(
      expect.arrayContaining(['deployerPermissions', 'deployerRights']),
    );
  });
});

test.each([
  [6, RELEASED],
  [7, STANDARD],
])('a follower sends a leader of level %i the names that it knows', async (level, expected) => {
  setLeaderLevel(level);
  await servers.follower.request('PUT', CHANNEL, { headers, body: STANDARD });
  const [forwarded] = cluster.managers[1]!.forwarded;
  expect(JSON.parse(Buffer.from(forwarded?.body ?? []).toString())).toEqual(expected);
});
