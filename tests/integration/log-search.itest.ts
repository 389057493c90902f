import { once } from 'node:events';

import type { LogsServerFrame } from '@skep/contract';
import { describe, expect, test, vi } from 'vitest';
import { WebSocket } from 'ws';

import { LabFixture } from './lab-fixture.ts';

/** The tasks run on the workers h2 and h3. */
const fixture = new LabFixture({ hosts: 3, managers: 1 });
const WAIT = { timeout: 60_000, interval: 200 };
const NEEDLE = String.raw`ERROR Zoë wrote "C:\temp"`;

async function create(name: string, options: string, script: string): Promise<void> {
  const command = `service create --detach --stop-signal KILL --name ${name} ${options}`;
  await fixture.dockerOk('h1', command, '--env', `NEEDLE=${NEEDLE}`, fixture.image, 'sh', '-c', script);
}

/** Sends a request, and collects the frames. */
async function request(
  frame: object,
  path = '/logs/stream',
): Promise<{ socket: WebSocket; frames: LogsServerFrame[] }> {
  const socket = new WebSocket(`ws+unix://${fixture.lab.host('h1').paths.apiSocket}:/api/v1${path}`);
  const frames: LogsServerFrame[] = [];
  socket.on('message', (data: Buffer) => frames.push(JSON.parse(data.toString()) as LogsServerFrame));
  await once(socket, 'open');
  socket.send(JSON.stringify(frame));
  return { socket, frames };
}

const search = async (...args: string[]): Promise<string[]> =>
  (await fixture.swarmOk('h1', 'logs --raw', ...args)).split('\n');

describe('log search', () => {
  test('finds lines in rotated files on several nodes, and pages through many matches', async () => {
    const options =
      '--mode global --constraint node.role==worker --log-opt max-size=200k --log-opt max-file=20';
    const long = String.raw`printf '%016380d' 0; echo split-needle`;
    await create(
      'web',
      options,
      String.raw`printf '%s\n' "$NEEDLE" '  at main'; seq 12000 | sed 's/^/line /'; ${long}; sleep 3000`,
    );
    await vi.waitFor(async () => expect(await search('--grep', 'split-needle', 'web')).toHaveLength(2), WAIT);
    expect(await search('--grep', String.raw`ZOË wrote "c:\temp"`, 'web')).toEqual([NEEDLE, NEEDLE]);
    expect(await search('--case-sensitive', '--grep', 'ZOË', 'web')).toEqual(['']);
    expect((await search('--level', 'error', 'web')).toSorted()).toEqual([
      '  at main',
      '  at main',
      NEEDLE,
      NEEDLE,
    ]);
    const all = await search('--regex', String.raw`^line \d+$`, 'web');
    expect([all.length, new Set(all).size, all[0], all.at(-1)]).toEqual([
      24_000,
      12_000,
      'line 1',
      'line 12000',
    ]);
    expect(await search('--tail', '1', '--grep', 'line', 'web')).toEqual(['line 12000']);
    expect(await search('--until', '1h', '--grep', 'line', 'web')).toEqual(['']);
  });

  test('counts the matches of one container', async () => {
    const container = await fixture.dockerOk('h2', 'ps --quiet --filter name=web');
    const frame = { t: 'search', select: {}, filter: { pattern: 'line' }, limit: 1, withHistogram: true };
    const { socket, frames } = await request(frame, `/nodes/h2/containers/${container}/logs/stream`);
    await once(socket, 'close');
    const counts = frames.findLast((each) => each.t === 'progress')?.histogram?.bars.flat();
    expect(counts?.reduce((sum, each) => sum + each)).toBe(12_000);
  });

  test('a followed stream has only matches, and a catastrophic pattern leaves the node running', async () => {
    await create(
      'ticks',
      '--constraint node.hostname==h2 --log-driver local',
      String.raw`while :; do echo tick; printf 'tock %040d\n' 0; sleep 0.2; done`,
    );
    await fixture.waitReplicas('h1', 'ticks', '1/1');
    const start = { t: 'start', select: { services: ['ticks'] }, follow: true, tail: 0 };
    const { socket, frames } = await request({ ...start, filter: { pattern: 'TICK' } });
    const lines = (): unknown[] =>
      frames.flatMap((frame) => (frame.t === 'l' ? frame.b.map((line) => [line[4], line[6]]) : []));
    await vi.waitFor(() => expect(lines().length).toBeGreaterThan(2), WAIT);

    const slow = await fixture.swarm('h1', 'logs --regex', '(0+)+x', 'ticks');
    expect(slow.stderr).toContain('the logs on h2 were not searched: the regular expression is too slow');
    const followed = await request({ ...start, filter: { pattern: '(0+)+y', isRegex: true } });
    await vi.waitFor(() => expect(JSON.stringify(followed.frames)).toContain('too slow'), WAIT);
    followed.socket.close();

    const count = lines().length;
    await vi.waitFor(() => expect(lines().length).toBeGreaterThan(count), WAIT);
    socket.close();
    expect(lines()).toEqual(lines().map(() => ['tick', [0, 4]]));
  });

  test('--follow prints past and new matches once each', async () => {
    const options = '--constraint node.hostname==h3 --restart-condition none';
    await create('once', options, 'for i in 1 2 3 4 5 6; do echo match $i; echo other; sleep 0.5; done');
    await vi.waitFor(async () => expect(await search('--grep', 'match', 'once')).toContain('match 1'), WAIT);
    const expected = [1, 2, 3, 4, 5, 6].map((number) => `match ${String(number)}`);
    expect(await search('--follow', '--grep', 'match', 'once.1')).toEqual(expected);
  });

  test('searches earlier attempts and the retained logs of a removed service', async () => {
    const options = '--constraint node.hostname==h2 --restart-max-attempts 1 --restart-delay 100ms';
    await create('crash', options, 'echo starting; echo "FATAL no database"; exit 1');
    const expected = ['FATAL no database', 'FATAL no database'];
    await vi.waitFor(async () => expect(await search('--grep', 'database', 'crash')).toEqual(expected), WAIT);
    await fixture.dockerOk('h1', 'service rm crash');
    await vi.waitFor(
      async () => expect(await fixture.dockerOk('h2', 'ps --all --quiet --filter name=crash')).toBe(''),
      WAIT,
    );
    await vi.waitFor(async () => expect(await search('--grep', 'database', 'crash')).toEqual(expected), WAIT);
  });

  test('a partial result names the log driver or the node', async () => {
    await create('mute', '--constraint node.hostname==h2 --log-driver none', 'sleep 3000');
    await fixture.waitReplicas('h1', 'mute', '1/1');
    const mute = await fixture.swarm('h1', 'logs --grep x mute');
    expect(mute.stderr).toContain('the log of mute.1 on h2 was not searched: its log driver keeps no copy');

    await fixture.lab.host('h3').killAgent();
    const { stdout, stderr, exitCode } = await fixture.swarm('h1', 'logs --raw --grep wrote web');
    expect(stdout.trim()).toBe(NEEDLE);
    expect(stderr).toMatch(/warning: the logs on h3 were not searched.*\n.*the result is partial/);
    expect(exitCode).not.toBe(0);
  });
});
