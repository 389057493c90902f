import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { VolumePlacementView, VolumeTransferView } from '@skep/contract';
import { isFirstTier, testSize } from '@skep/kernel/testing';
import { mustCall, waitUntil } from '@skep/lab';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { DISTINCT_SUMS, databaseStack, psql, queryVolume } from './database-stack.ts';
import { LabFixture } from './lab-fixture.ts';

/**
 * PostgreSQL under load must keep every acknowledged row through each operation on its service. The tests run in order
 * and share state.
 */
const fixture = new LabFixture({
  hosts: 3,
  managers: isFirstTier() ? 1 : 3,
  isReusable: true,
});
vi.setConfig({ testTimeout: testSize({ gate: 200_000, soak: 900_000 }) });

/** The managers that receive some of the commands. The first tier has only one. */
const [SECOND, THIRD] = isFirstTier() ? ['h1', 'h1'] : ['h2', 'h3'];
const WAIT = { timeoutMs: 90_000, everyMs: 100 };
const VOLUME = 'shop_data';
const { folder } = fixture;

const api = async <T>(method: string, path: string, body?: unknown): Promise<T> =>
  (await mustCall(fixture.lab.host('h1').paths.apiSocket, { method, path: `/api/v1${path}`, body })) as T;

const placements = async (): Promise<VolumePlacementView[]> =>
  (await api<{ items: VolumePlacementView[] }>('GET', `/volume-placements?volume=${VOLUME}`)).items;

/** Returns the node that the database is bound to. */
const boundNode = async (): Promise<string> =>
  (await placements()).find(({ users }) => users.length > 0)?.node ?? '';

/** Returns the target of the next move. It is never h1, which runs the client and is never stopped. */
const otherHost = async (): Promise<string> => ((await boundNode()) === 'h2' ? 'h3' : 'h2');

function acknowledged(): string[] {
  const file = join(folder, 'acknowledged');
  return existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
}

async function waitForWrites(): Promise<void> {
  const before = acknowledged().length;
  await waitUntil(
    'the database acknowledges rows',
    () => Promise.resolve(acknowledged().length > before + 1),
    WAIT,
  );
}

async function expectEveryRow(expected?: readonly string[]): Promise<void> {
  await waitForWrites();
  const rows = expected ?? acknowledged();
  const query = psql(
    `select id::text from orders union all select 'sums ' || sums from (${DISTINCT_SUMS}) as s`,
  );
  const stored = new Set((await fixture.swarmOk('h1', 'exec', 'shop_client', ...query)).split('\n'));
  expect(rows.filter((row) => !stored.has(row))).toEqual([]);
  expect(stored).toContain('sums 1');
}

async function deploy(version: number): Promise<string> {
  const transactionsPerSecond = testSize({ gate: 30, soak: 300 });
  const file = join(folder, 'compose.yaml');
  writeFileSync(
    file,
    databaseStack({ image: fixture.image, logDirectory: folder, version, transactionsPerSecond }),
  );
  const result = await fixture.swarm('h1', 'stack', 'deploy', '-c', file, 'shop');
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
  return result.stdout + result.stderr;
}

beforeAll(() => {
  mkdirSync(join(folder, 'backups'));
  // Managers run as a dedicated user.
  chmodSync(folder, 0o755);
  chmodSync(join(folder, 'backups'), 0o777);
});

afterAll(async () => {
  await api('DELETE', '/cluster/backup-schedule').catch(() => undefined);
});

test('an update keeps the database on its volume, with one writer at a time', async () => {
  await deploy(1);
  await waitForWrites();
  const first = await boundNode();
  expect(await deploy(2)).toContain('stop-first');
  await expectEveryRow();
  expect((await placements()).map(({ node }) => node)).toEqual([first]);
});

test('a volume move relocates the service and keeps the source copy', async () => {
  const [from, to] = [await boundNode(), await otherHost()];
  await fixture.swarmOk(SECOND, 'volume', 'move', VOLUME, '--to', to);
  await expectEveryRow();
  const states = Object.fromEntries((await placements()).map(({ node, state }) => [node, state]));
  expect(states).toEqual({ [from]: 'stale', [to]: 'bound' });
  await fixture.swarmOk(THIRD, 'volume', 'rm', VOLUME, '--node', from);
});

if (!isFirstTier()) {
  test('a drain makes the database wait for its volume', async () => {
    const node = await boundNode();
    const drained = await fixture.swarm('h1', 'node', 'drain', node);
    expect(drained.stdout + drained.stderr).toContain(VOLUME);
    await fixture.waitReplicas('h1', 'shop_db', '0/1');
    const why = (await fixture.swarm('h1', 'why', 'shop_db')).stdout;
    expect(why).toMatch(new RegExp(`${VOLUME}.*${node}|${node}.*${VOLUME}`));
    await api('PATCH', `/nodes/${node}`, { availability: 'active' });
    await expectEveryRow();
  });
}

test.each(
  testSize<(readonly [string, string])[]>({
    gate: [],
    soak: ['source', 'target', 'leader'].flatMap((victim) =>
      ['copying', 'stopping', 'syncing'].map((phase) => [victim, phase] as const),
    ),
  }),
)('a crash of the %s while a move is %s loses nothing', async (victim, phase) => {
  const [from, to] = [await boundNode(), await otherHost()];
  const { item } = await api<{ item: VolumeTransferView }>('POST', '/volume-transfers', {
    volume: VOLUME,
    to,
    replace: true,
  });
  const read = () =>
    api<{ item: VolumeTransferView }>('GET', `/volume-transfers/${item.id}`).then(
      (response) => response.item,
      () => undefined,
    );
  const phases = ['copying', 'stopping', 'syncing', 'switching', 'completed'];
  const hasReached = async () => phases.indexOf((await read())?.phase ?? '') >= phases.indexOf(phase);
  const leader = await fixture.leader('h1');
  await waitUntil(`the move is ${phase}`, hasReached, { ...WAIT, everyMs: 10 });
  if (victim === 'leader') {
    await fixture.lab.host(leader).killManager();
  } else {
    await fixture.lab.crash(victim === 'source' ? from : to);
    await fixture.lab.start(victim === 'source' ? from : to);
  }
  await waitUntil('the move has ended', async () => (await read())?.endedAtMs !== undefined, WAIT);
  expect(await read()).toMatchObject({ phase: 'completed' });
  await fixture.lab.waitReady(3);
  await expectEveryRow();
  expect(await boundNode()).toBe(to);
});

test('backups taken under load restore to a consistent database', async () => {
  await api('PUT', '/cluster/backup-schedule', {
    destination: { type: 'folder', path: join(folder, 'backups') },
    frequency: { type: 'interval', intervalMs: 86_400_000 },
    retention: { last: 1 },
    passphrase: 'only for this test, of course',
    volumes: [VOLUME],
  });
  for (let round = 0; round < testSize({ gate: 1, soak: 20 }); round += 1) {
    await fixture.swarmOk(SECOND, 'backup', 'run');
    await fixture.swarmOk(SECOND, 'volume', 'restore', VOLUME, '--to', 'h1', '--as', 'copy');
    expect(await fixture.dockerOk('h1', ...queryVolume(fixture.image, 'copy', DISTINCT_SUMS))).toContain(
      'sums = "1"',
    );
    await fixture.dockerOk('h1', 'volume', 'rm', 'copy');
  }
});

if (!isFirstTier()) {
  test('the database of a lost node waits, and one command recovers it from its last backup', async () => {
    const backedUp = acknowledged();
    await fixture.swarmOk('h1', 'backup', 'run');
    const lost = await boundNode();
    await fixture.lab.crash(lost);
    await waitUntil(
      'the volume is unavailable',
      async () => (await placements().catch(() => [])).some(({ state }) => state === 'unavailable'),
      WAIT,
    );
    await fixture.waitReplicas('h1', 'shop_db', '0/1');
    // This backup lacks the volume, and the retention rule would keep no other.
    await fixture.swarm('h1', 'backup', 'run');

    await fixture.swarmOk('h1', 'recover', lost, '--to', 'h1', '--yes');
    await expectEveryRow(backedUp);
    await fixture.lab.start(lost);
    await fixture.lab.waitReady(3);
    expect(await boundNode()).toBe('h1');
    expect((await placements()).find(({ node }) => node === lost)?.state).toBe('stale');
  });
}
