import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { ENDPOINTS, type Operation } from '@skep/contract';
import { describeAction } from '@skep/reasons/actions';

import { actionOf } from './failure-audit.ts';

/** Audit actions whose names differ from those of their operations. */
const RECORDED = [
  'audit.drop',
  'audit.startChain',
  'auditDestination.use',
  'container.exec',
  'host.request',
  'backupSchedule.set',
  'cluster.backup',
  'cluster.force-new',
  'cluster.init',
  'cluster.recover',
  'cluster.restore',
  'docker.request',
  'joinToken.read',
  'node.join',
  'notificationChannel.set',
  'service.autoscale',
  'service.pause',
  'service.redeploy',
  'service.resume',
  'session.create',
  'session.remove',
  'setup',
  'setup.token',
  'task.exec',
  'task.execEnd',
  'task.portForward',
  'unlockKey.read',
  'volume.read',
  'volume.write',
];

test('every audit action has a description in both languages', () => {
  const actions = [
    ...(Object.keys(ENDPOINTS) as Operation[]).map((operation) => actionOf(operation)),
    ...RECORDED,
  ];
  const undescribed = actions.filter(
    (action) => describeAction(action, 'en') === undefined || describeAction(action, 'fr') === undefined,
  );
  expect(undescribed).toEqual([]);
});

/** Operations whose success is not audited, or under a name that the code composes from parts. */
const WITHOUT_LITERAL_NAME = /^(?:container|upgrade)\.|\.(?:plan|rotate|pause|resume)$/;
const NOT_AUDITED = [
  'backup.check',
  'cliLogin.find',
  'cliLogin.poll',
  'cliLogin.start',
  'hosts.prune',
  'leadership.transfer',
  'plan.create',
  'previews.sync',
  'session.extend',
  'ssoSignIn.start',
  'stackGit.poll',
  'upgradePackage.upload',
  'vault.sync',
];

test('a rejected request is audited under the same action as a successful one', () => {
  const root = join(import.meta.dirname, '..');
  const sources = readdirSync(root, { recursive: true, encoding: 'utf8' })
    .filter((path) => /^(?:http|auth)\/.*(?<!\.test)\.ts$/.test(path))
    .concat('../../../libs/controlplane/src/features/stacks/stack-deployer.ts')
    .map((path) => readFileSync(join(root, path), 'utf8'))
    .join();
  const operations = (Object.keys(ENDPOINTS) as Operation[]).filter(
    (operation) => ENDPOINTS[operation].isWrite,
  );
  const unmatched = [...operations, 'getJoinTokens' as const, 'getUnlockKey' as const]
    .map((operation) => actionOf(operation))
    .filter((action) => !sources.includes(`'${action}'`) && !WITHOUT_LITERAL_NAME.test(action));
  expect(unmatched.filter((action) => !NOT_AUDITED.includes(action))).toEqual([]);
  expect(actionOf('lookAtStackGit')).toBe('stackGit.poll');
  expect(actionOf('startBackupJob', { type: 'restore-images' })).toBe('backupImages.restore');
});
