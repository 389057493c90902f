import { spawn, type ChildProcess } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import type { RaftView } from '@skep/contract';
import { mustCall, waitUntil } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';

/** Tests what operators see and receive when the quorum is lost. The tests run in order and share state. */
const fixture = new LabFixture({ hosts: 3, managers: 3, readsHistory: false });
vi.setConfig({ testTimeout: 300_000 });

const WAIT = { timeoutMs: 120_000, everyMs: 500 };
/** Prints one line per request: its body, or else its path. */
const RECEIVER = `require('http').createServer(async (request, response) => {
  console.log((await request.toArray()).join('') || request.url);
  response.end();
}).listen(8099, () => console.log('listening'))`;

let receiver: ChildProcess | undefined;
const lines: string[] = [];
const heartbeatCount = () => lines.filter((line) => line === '/ping').length;
const quorumMessages = () =>
  lines
    .filter((line) => line.startsWith('{'))
    .map((line) => JSON.parse(line) as { status: string; title: string; atMs: number })
    .filter(({ title }) => title.includes('quorum'));
const get = (path: string) =>
  mustCall(fixture.lab.host('h1').paths.apiSocket, { method: 'GET', path: `/api/v1${path}` });

function urlFile(path: string): string {
  const file = join(fixture.folder, path);
  writeFileSync(file, `http://${fixture.report.client.ip}:8099/${path}\n`);
  return file;
}

/** Returns the time since which h1 is frozen. */
async function waitForLoss(): Promise<number | undefined> {
  let raft: RaftView | undefined;
  await waitUntil(
    'h1 reports h2 and h3 as unreachable',
    async () => {
      raft = (await get('/cluster/raft').catch(() => undefined)) as RaftView | undefined;
      return (
        raft?.hasQuorum === false &&
        raft.members.filter(({ reachability }) => reachability === 'unreachable').length === 2
      );
    },
    WAIT,
  );
  return raft?.frozenSinceMs;
}

beforeAll(async () => {
  const [program = '', ...args] = fixture.lab.client([process.execPath, '-e', RECEIVER]);
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  receiver = child;
  createInterface(child.stdout).on('line', (line) => lines.push(line));
  await waitUntil('the receiver listens', () => lines.length > 0, WAIT);
  await fixture.swarmOk(
    'h1',
    'notification set --webhook json --language en team --url-file',
    urlFile('hook'),
  );
  await fixture.swarmOk('h2', 'heartbeat set --interval 10s --url-file', urlFile('ping'));
}, 120_000);

afterAll(() => {
  receiver?.kill();
});

test('the survivor names the lost managers, stops the heartbeat, and alerts after a silence', async () => {
  expect(await fixture.swarmOk('h3', 'heartbeat status')).toMatch(/:8099 +10s .* ok/);
  await fixture.swarmOk('h1', 'silence create --code cluster.quorum --duration 1m --reason move');
  const expiresAtMs = Date.parse(/\S+Z/.exec(await fixture.swarmOk('h1', 'silence ls'))?.[0] ?? '');
  await Promise.all(['h2', 'h3'].map((name) => fixture.lab.crash(name)));
  await waitForLoss();
  const heartbeats = heartbeatCount();

  expect((await fixture.swarm('h1', 'doctor')).stdout).toMatch(
    /cannot reach h2, h3.*\n +Silenced by .*: move/,
  );
  const { stdout, stderr } = await fixture.swarm('h1', 'node ls');
  expect(stdout).toMatch(/h2 .*unknown.*unreachable/i);
  expect(stderr).toContain('last known state');
  expect((await fixture.swarm('h1', 'heartbeat rm')).stderr).toContain('h1 cannot reach h2, h3');
  expect(await get('/bootstrap')).toMatchObject({ isFrozen: true });

  await waitUntil('the alert arrives', () => quorumMessages().length > 0, WAIT);
  expect(quorumMessages()[0]?.title).toContain('cannot reach h2, h3');
  expect(quorumMessages()[0]?.atMs).toBeGreaterThanOrEqual(expiresAtMs);
  expect(heartbeatCount()).toBe(heartbeats);
});

test('a restarted survivor reports the same outage', async () => {
  const sinceMs = await waitForLoss();
  await fixture.lab.crash('h1');
  await fixture.lab.start('h1');
  expect(await waitForLoss()).toBe(sinceMs);
});

test('the alert resolves and the heartbeat resumes when a manager returns', async () => {
  const heartbeats = heartbeatCount();
  await fixture.lab.start('h2');
  await waitUntil('the alert resolves', () => quorumMessages().at(-1)?.status === 'resolved', WAIT);
  // The power loss can precede the record of the delivery. The retry is then identical.
  expect(new Set(quorumMessages().map((message) => JSON.stringify(message))).size).toBe(2);
  expect(heartbeatCount()).toBeGreaterThan(heartbeats);
});

test('each side of a partition alerts, and a forced new cluster resolves its alert', async () => {
  const count = quorumMessages().length;
  const has = (text: string) =>
    quorumMessages()
      .slice(count)
      .some(({ title }) => title.includes(text));
  await fixture.lab.switch.partition(['h1'], ['h2']);
  await waitUntil('both alerts arrive', () => has('cannot reach h2, h3') && has('cannot reach h1, h3'), WAIT);
  await fixture.lab.crash('h2');
  await fixture.dockerOk('h1', 'swarm init --force-new-cluster --advertise-addr 10.88.0.1');
  await waitUntil('the alert resolves', () => has('h1 has a quorum again'), WAIT);
});
