import { execFileSync } from 'node:child_process';

import { expect, vi } from 'vitest';

import type { Client } from '@skep/contract';

import { runningTaskId } from './cli-step-runner.ts';
import { PASSWORD } from './client-lab.ts';
import type { Scenario } from './contract-scenario.ts';
import { EVENTUALLY } from './sample-cluster.ts';

/** The end record of a volume stream: its type, its length and an empty digest. */
const NO_CHANGES = Buffer.from([9, 1, 0, 0, 0, 0]);

async function expectPhase(call: Client['call'], transfer: string, phase: string): Promise<void> {
  await vi.waitFor(async () => {
    expect((await call('getVolumeTransfer', { params: { transfer } })).item).toMatchObject({ phase });
  }, EVENTUALLY);
}

/** Files of tasks, and volumes across nodes and backups. */
export const STORAGE_SCENARIOS: readonly Scenario[] = [
  {
    title: 'files of tasks',
    lowestRole: 'deployer',
    requires: 'statTaskPath',
    async run({ call, lab }) {
      const params = { task: await runningTaskId(lab) };
      const file = { params, query: { path: '/value' } };
      const archive = execFileSync('tar', ['-c', '-C', lab.file(''), 'value']);
      await call('uploadTaskArchive', { params, query: { path: '/' }, body: archive });
      expect(await call('statTaskPath', file)).toMatchObject({ type: 'file', sizeBytes: 3 });
      await call('uploadTaskFile', { ...file, body: Buffer.from('[12]') });
      expect(await call('downloadTaskFile', file)).toEqual([12]);
      await call('downloadTaskArchive', file);
    },
  },
  {
    title: 'volume imports',
    lowestRole: 'admin',
    requires: 'commitVolumeImport',
    async run({ call, name }) {
      const request = { params: { volume: name, import: 'first' }, query: { node: 'h1' } };
      await call('listVolumeImport', request);
      await call('writeVolumeImport', { ...request, body: NO_CHANGES });
      await call('commitVolumeImport', { ...request, body: { labels: {} } });
      await call('discardVolumeImport', request);
      await call('removeVolume', { ...request, params: { volume: name } });
    },
  },
  {
    title: 'volume moves',
    lowestRole: 'admin',
    requires: 'moveVolume',
    async run({ call, name, lab }) {
      await lab.startOnManager(name, `--mount source=${name},target=/data`);
      await vi.waitFor(() => call('useVolume', { body: { volume: name, node: 'h1' } }), EVENTUALLY);
      const cancelled = await lab.withFrozenWorker(async () => {
        const { item } = await call('moveVolume', { body: { volume: name, to: 'h2' } });
        return call('cancelVolumeTransfer', { params: { transfer: item.id } });
      });
      await expectPhase(call, cancelled.item.id, 'cancelled');
      const { items } = await call('moveNodeVolumes', { params: { node: 'h1' }, body: { to: 'h2' } });
      await expectPhase(call, items[0]?.id ?? '', 'completed');
      await call('removeService', { params: { service: name } });
    },
  },
  {
    title: 'data directories',
    lowestRole: 'admin',
    requires: 'forgetVolume',
    async run({ call, name, lab }) {
      const query = { volume: lab.file('image'), node: 'h1' };
      await lab.startOnManager(
        name,
        `--label skep.data-directories=${query.volume} --mount type=bind,source=${query.volume},target=/data`,
      );
      await call('useVolume', { body: query });
      await call('removeService', { params: { service: name } });
      // Rejected until the task has stopped.
      await vi.waitFor(() => call('forgetVolume', { query }), EVENTUALLY);
    },
  },
  {
    title: 'backup jobs and restores',
    lowestRole: 'admin',
    requires: 'startBackupJob',
    async run({ call, name, lab }) {
      await lab.fixture.dockerOk('h1', 'volume', 'create', name);
      await call('putBackupSchedule', {
        body: {
          place: { type: 'folder', path: lab.file('backups') },
          timing: { type: 'interval', everyMs: 86_400_000 },
          keep: { last: 2 },
          passphrase: PASSWORD,
          volumes: [name],
        },
      });
      const job = (await call('startBackupJob', { body: { type: 'backup' } })).item.id;
      const backup = await vi.waitFor(async () => {
        const { item } = await call('getBackupJob', { params: { job } });
        expect(item).toMatchObject({ state: 'completed' });
        return item.backup?.name ?? '';
      }, EVENTUALLY);
      const { item } = await call('startVolumeRestore', { body: { volume: name, toVolume: `${name}-copy` } });
      await expectPhase(call, item.id, 'completed');
      expect((await call('recoverVolumes', { body: { dryRun: true } })).items).toEqual([]);
      await call('removeBackup', { params: { backup }, query: { force: true } });
      await call('removeBackupSchedule');
    },
  },
  {
    title: 'the state of the storage',
    requires: 'getDiskUsage',
    async run({ call }) {
      expect((await call('getDiskUsage')).items.map(({ node }) => node)).toContain('h2');
      expect((await call('listVolumePlacements')).items).not.toEqual([]);
      const { items } = await call('listVolumeTransfers');
      await expectPhase(call, items[0]?.id ?? '', 'completed');
    },
  },
];
