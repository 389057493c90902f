import { chmodSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';

import type { ResponseOf } from '@skep/contract';
import { VERSION } from '@skep/kernel';
import { isFirstTier } from '@skep/kernel/testing';
import { must, type Host } from '@skep/lab';
import { DatabaseFixture, type Installation } from '@skep/manager/testing';

import { LabFixture } from '../integration/lab-fixture.ts';
import { installationsFor, readTables, withHistory } from './history-database.ts';
import { HostPrograms, hasPostgresOf, runReleasedCli, waitForManager } from './host-programs.ts';
import { PREVIOUS, RELEASES } from './releases.ts';
import {
  EVENTUALLY,
  PAGE,
  createResources,
  createWorkloads,
  fetchPage,
  get,
  post,
  readContainers,
  readHistory,
  readState,
  waitForHistory,
} from './sample-cluster.ts';

vi.setConfig({ testTimeout: 300_000, hookTimeout: 400_000 });

/** The data of the first release passes through every migration. */
const TESTED = isFirstTier() ? [...RELEASES.slice(0, 1), PREVIOUS] : RELEASES;

/** One manager only: in a larger cluster the leader would repair what a follower failed to read from its disk. */
describe.each(TESTED)('data stored by $version', (release) => {
  const fixture = new LabFixture({ hosts: 1, managers: 1, isBare: true, readsHistory: true });
  const host = (): Host => fixture.lab.host('h1');
  const file = (name: string): string => join(fixture.lab.paths.root, name);
  const find = (pattern: string): string[] => globSync(join(host().paths.dataRoot, pattern));
  let original: { state: object; history: string[]; engine: object; databaseCreatedAt: number[] };

  const releasedCli = (...args: readonly string[]): Promise<void> =>
    runReleasedCli(release, host(), [...args, '--passphrase-file', file('passphrase')]);

  async function restore(name: string, version: string): Promise<void> {
    await post(host(), '/local/v1/leave', { force: true });
    await releasedCli('restore', file(name), '--advertise-addr', host().paths.address);
    await waitForManager(host(), version);
  }

  async function backUpVolume(): Promise<void> {
    mkdirSync(file('backups'));
    chmodSync(file('backups'), 0o777);
    await releasedCli(
      'backup',
      'schedule',
      '--every',
      '24h',
      '--folder',
      file('backups'),
      '--volumes',
      'data',
    );
    await vi.waitFor(async () => {
      expect(await get(host(), '/api/v1/cluster/backups')).toMatchObject({
        items: [{ volumes: [{ name: 'data' }] }],
      });
    }, EVENTUALLY);
  }

  /** A restored manager is a new node. The former one has the same name and address, and never comes back. */
  async function removeFormerNode(): Promise<void> {
    const { items } = (await get(host(), '/api/v1/nodes?role=worker')) as ResponseOf<'listNodes'>;
    await fixture.dockerOk('h1', 'node rm --force', ...items.map(({ id }) => id));
  }

  const readEngine = async (): Promise<object> => ({
    container: await fixture.dockerOk('h1', 'inspect', '--format', '{{.Id}} {{.Image}} {{.Args}}', 'alone'),
    volume: await fixture.dockerOk(
      'h1',
      'volume',
      'inspect',
      '--format',
      '{{.Name}} {{.Mountpoint}}',
      'data',
    ),
    images: await fixture.dockerOk('h1', 'images', '--quiet', '--no-trunc'),
  });

  const databaseCreatedAt = (): number[] => find('postgres/PG_VERSION').map((path) => statSync(path).mtimeMs);

  async function expectServing(): Promise<void> {
    await vi.waitFor(async () => {
      expect(await fetchPage(fixture, host())).toBe(PAGE);
    }, EVENTUALLY);
  }

  async function expectHistory(): Promise<void> {
    await vi.waitFor(async () => {
      expect(await readHistory(host())).toEqual(expect.arrayContaining(original.history));
    }, EVENTUALLY);
  }

  /** Cuts the power again when the manager is writing its copy of the state, or has just begun to propose the migration. */
  async function crashDuringMigration(): Promise<void> {
    const hasBegun = (): boolean => find('raft/before-migration.*').length > 0;
    await vi.waitUntil(hasBegun, { timeout: EVENTUALLY.timeout, interval: 1 });
    process.kill(host().manager!.pid, 'SIGSTOP');
    await fixture.lab.crash('h1');
    await fixture.lab.start('h1');
  }

  beforeAll(async () => {
    writeFileSync(file('passphrase'), 'correct horse battery');
    const programs = new HostPrograms(host());
    await programs.switchToRelease(release);
    await post(host(), '/local/v1/init', { advertiseAddr: host().paths.address });
    await createResources(host());
    // A release writes a snapshot after 10,000 entries or when it restores a backup. After this restore the resources
    // exist only in the snapshot, and the workloads only in the log.
    await releasedCli('backup', file('resources.backup'));
    await restore('resources.backup', release.version);
    expect(find('raft/snapshots/*.snapshot')).toHaveLength(1);
    await removeFormerNode();
    await createWorkloads(fixture);
    const db = 'service create --detach --name db --stop-signal SIGKILL --mount source=rows,target=/rows';
    // These releases ran log options that are now invalid. The service must start again after the power loss.
    const logging = ['0.1.0', '0.2.0'].includes(release.version)
      ? ' --log-driver json-file --log-opt max-buffer-size=4m --log-opt compress=yes'
      : '';
    await fixture.dockerOk('h1', `${db}${logging}`, fixture.image, 'sleep', '9999');
    await fixture.waitReplicas('h1', 'db', '1/1', EVENTUALLY.timeout);
    original = {
      history: await waitForHistory(host()),
      state: await readState(host()),
      engine: await readEngine(),
      databaseCreatedAt: databaseCreatedAt(),
    };
    expect(original.databaseCreatedAt).toHaveLength(1);
    await releasedCli('backup', file('complete.backup'));
    if (release.hasVolumeBackups) {
      await backUpVolume();
    }

    await fixture.lab.crash('h1');
    await must(['cp', '-a', ...find('postgres'), file('crashed-postgres')]);
    await fixture.lab.start('h1');
    if (!isFirstTier()) {
      await crashDuringMigration();
    }
    if (!hasPostgresOf(release)) {
      await programs.switchToToday();
    }
    await waitForManager(host(), VERSION);
  });

  test('preserves the Raft snapshot and log across a power loss', async () => {
    expect(await readState(host())).toMatchObject(original.state);
  });

  test('preserves the history in the same PostgreSQL database', async () => {
    await expectHistory();
    expect(databaseCreatedAt()).toEqual(original.databaseCreatedAt);
  });

  if (!isFirstTier()) {
    test('has the same rows and correct indexes in the current PostgreSQL, and in another major version', async () => {
      const { released, current, other } = await installationsFor(release);
      const read = async (...installations: Installation[]): Promise<object> => {
        const copy = new DatabaseFixture();
        onTestFinished(() => copy.remove());
        await must(['install', '-d', '-m', '755', copy.dataDir]);
        await must(['cp', '-aT', file('crashed-postgres'), copy.dataDir]);
        await must(['chown', '-R', 'nobody:', copy.dataDir]);
        return withHistory(copy, installations, readTables);
      };
      const tables = await read(released);
      expect(tables).toHaveProperty(
        'audit_entry',
        expect.arrayContaining([expect.stringContaining('stack.deploy')]),
      );
      expect(await read(current)).toEqual(tables);
      expect(await read(other, current)).toEqual(tables);
    });
  }

  test('preserves images, containers and volumes, and restarts the workloads', async () => {
    expect(await readEngine()).toEqual(original.engine);
    await expectServing();
    await vi.waitFor(async () => {
      expect(await readContainers(host())).toContainEqual(expect.stringMatching(/^\/alone /));
      expect(await fixture.dockerOk('h1', 'ps --quiet --filter name=db.1')).not.toBe('');
    }, EVENTUALLY);
  });

  test('binds services to their volumes, and turns volume failover off', async () => {
    await vi.waitFor(async () => {
      expect(await fixture.swarmOk('h1', 'volume', 'ls')).toMatch(/^rows +h1 .* bound +db /m);
    }, EVENTUALLY);
    expect(await get(host(), '/api/v1/cluster')).toMatchObject({ volumeFailover: false });
  });

  test.each(release.hasVolumeBackups ? ['data'] : [])(
    'includes a restorable backup of the volume %s',
    async (name) => {
      const [oldest = ''] = (await fixture.swarmOk('h1', 'backup', 'ls', '--quiet')).split('\n').sort();
      await fixture.swarmOk('h1', 'volume', 'restore', name, '--from', oldest, '--as', 'copy');
      const read = 'run --rm --network none -v copy:/data';
      expect(await fixture.dockerOk('h1', read, fixture.image, 'cat', '/data/file')).toBe('a volume');
    },
  );

  if (!isFirstTier() || release === PREVIOUS) {
    test('is restored from its backup by the current manager', async () => {
      await fixture.dockerOk('h1', 'service rm web db');
      await restore('complete.backup', VERSION);
      expect(await readState(host())).toMatchObject(original.state);
      await removeFormerNode();
      await expectServing();
      if (release.hasHistoryInBackups) {
        await expectHistory();
      }
    });
  }

  if (!isFirstTier() && release === PREVIOUS) {
    test('does not stop the cluster if no installed PostgreSQL can read it', async () => {
      const [versionFile = ''] = find('postgres/PG_VERSION');
      const version = readFileSync(versionFile);
      writeFileSync(versionFile, '99\n');
      await host().killManager();
      await vi.waitFor(async () => {
        expect(await get(host(), '/api/v1/health')).toMatchObject({ quorum: true, deps: { db: 'down' } });
        expect((await fixture.swarm('h1', 'doctor')).stdout).toMatch(
          /requires PostgreSQL 99.*postgresql-99/s,
        );
      }, EVENTUALLY);
      await post(host(), '/api/v1/configs', { name: 'later', data: btoa('text') });
      writeFileSync(versionFile, version);
      await expectHistory();
    });
  }
});
