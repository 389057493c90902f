import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';

import { expect, vi } from 'vitest';

import { PASSWORD, WEBHOOK_URL } from './client-lab.ts';
import type { Scenario } from './contract-scenario.ts';
import { EVENTUALLY, post } from './sample-cluster.ts';

/** Access control, settings and nodes. h1 is the manager, and h2 is a worker whose upgrade command fails. */
export const CLUSTER_SCENARIOS: readonly Scenario[] = [
  {
    title: 'the own session',
    async run({ call, has, role, roles }) {
      expect((await call('getBootstrap')).state).toBe('ready');
      expect(await call('getMe')).toMatchObject({ name: role, role });
      await call('extendSession');
      expect((await call('updateMe', { body: { locale: 'en' } })).locale).toBe('en');
      await call('signOut');
      await expect(call('getMe')).rejects.toMatchObject({ code: 'unauthenticated' });
      if (has('choosePassword')) {
        await call('signIn', { body: { username: role, password: PASSWORD } });
        const { token } = await call('createPasswordLink', { params: { user: role } });
        await call('choosePassword', { body: { token, password: PASSWORD } });
        expect((await call('listRoles')).items.map((item) => item.role)).toEqual(roles);
      }
      await call('signIn', { body: { username: role, password: PASSWORD } });
    },
  },
  {
    title: 'tokens',
    async run({ call, role, name }) {
      const { item } = await call('createToken', { body: { name, role, days: 1 } });
      expect((await call('listTokens')).items.map(({ id }) => id)).toContain(item.id);
      await call('removeToken', { params: { token: item.id } });
    },
  },
  {
    title: 'users',
    lowestRole: 'admin',
    async run({ call, has, name }) {
      const params = { user: name };
      await call('createUser', { body: { name, role: 'viewer', password: PASSWORD } });
      await call('patchUser', { params, body: { role: 'operator' } });
      expect((await call('getUser', { params })).role).toBe('operator');
      await call('listUsers');
      if (has('endUserSessions')) {
        await call('endUserSessions', { params });
      }
      await call('removeUser', { params });
    },
  },
  {
    title: 'settings and keys',
    lowestRole: 'admin',
    async run({ call }) {
      const { worker } = await call('getJoinTokens');
      expect((await call('rotateJoinToken', { body: { role: 'worker' } })).worker).not.toBe(worker);
      await call('patchCluster', { body: { autoLockManagers: true } });
      const { unlockKey } = await call('getUnlockKey');
      expect((await call('rotateUnlockKey')).unlockKey).not.toBe(unlockKey);
      await call('patchCluster', { body: { autoLockManagers: false } });
      await call('transferLeadership', { body: { node: 'h1' } });
      await call('backupCluster', { body: { passphrase: PASSWORD } });
    },
  },
  {
    title: 'backup schedules',
    lowestRole: 'admin',
    requires: 'putBackupSchedule',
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
      expect((await call('getBackupSchedule')).schedule?.keep).toEqual({ last: 2 });
      // Rejected until the first backup of the schedule is complete.
      await vi.waitFor(() => call('makeBackup'), EVENTUALLY);
      expect((await call('listBackups')).items).not.toEqual([]);
      await call('checkBackup', { body: {} });
      await vi.waitFor(async () => {
        const body = { volume: name, toVolume: `${name}-restored` };
        expect((await call('restoreVolume', { body })).isDone).toBe(true);
      }, EVENTUALLY);
      await call('removeBackupSchedule');
    },
  },
  {
    title: 'notification channels and registry logins',
    requires: 'putNotificationChannel',
    async run({ call, name }) {
      const params = { channel: name };
      const place = { type: 'webhook', form: 'json', url: WEBHOOK_URL } as const;
      await call('putNotificationChannel', { params, body: { place, least: 'error', language: 'en' } });
      await call('testNotificationChannel', { params });
      expect((await call('listNotificationChannels')).items).toMatchObject([{ name }]);
      await call('removeNotificationChannel', { params });

      const credentials = { username: 'ada', password: PASSWORD };
      const { item } = await call('createRegistryLogin', {
        body: { registry: 'registry.example.com', credentials },
      });
      expect((await call('listRegistryLogins')).items).toMatchObject([{ username: 'ada' }]);
      await call('removeRegistryLogin', { params: { login: item.id } });
    },
  },
  {
    title: 'upgrades',
    lowestRole: 'admin',
    requires: 'beginUpgrade',
    async run({ call, lab }) {
      const file = readFileSync(lab.file('skep.tar.gz'));
      const digest = createHash('sha256').update(file).digest('hex');
      const body = { sizeBytes: file.length, offset: 0, data: file.toString('base64') };
      await call('uploadUpgradePackage', { params: { digest }, body });
      expect((await call('planUpgrade', { body: { packages: [digest] } })).refusals).toEqual([]);
      await call('beginUpgrade', { body: { packages: [digest], skipMissing: true } });
      await vi.waitFor(async () => {
        expect((await call('getUpgrade')).item?.state).toBe('paused');
      }, EVENTUALLY);
      await call('resumeUpgrade');
      await call('cancelUpgrade');
    },
  },
  {
    title: 'the state of the cluster',
    async run({ call, has }) {
      await call('getCluster');
      expect((await call('getRaft')).isLeader).toBe(true);
      expect((await call('getHealth')).quorum).toBe(true);
      if (has('getUpgrade')) {
        await call('getRaftProgress');
        await call('getUpgrade');
        await call('getBackupSchedule');
        await call('listBackups');
      }
    },
  },
  {
    title: 'nodes',
    async run({ call, has }) {
      const params = { node: 'h2' };
      expect((await call('listNodes')).items).toHaveLength(2);
      await call('patchNode', { params, body: { availability: 'pause' } });
      const { spec } = await call('getNode', { params });
      expect(spec.availability).toBe('pause');
      if (has('explainNode')) {
        await call('explainNode', { params });
      }
      await call('putNode', { params, body: { ...spec, availability: 'active' } });
    },
  },
  {
    title: 'roles and removal of nodes',
    lowestRole: 'admin',
    async run({ call, lab }) {
      // Both nodes keep their roles, because a second manager would cost as much as all other scenarios together.
      await call('promoteNode', { params: { node: 'h1' } });
      await call('demoteNode', { params: { node: 'h2' } });
      await post(lab.fixture.lab.host('h2'), '/local/v1/leave', { force: false });
      await call('removeNode', { params: { node: 'h2' }, query: { force: true } });
    },
  },
];
