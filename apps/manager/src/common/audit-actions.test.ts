import { expect, test } from 'vitest';

import { ENDPOINTS, type Operation } from '@skep/contract';
import { tellAction } from '@skep/reasons/actions';

import { actionOf } from './failure-audit.ts';

/** What is recorded under another name than that of its operation. */
const RECORDED = [
  'backupSchedule.set',
  'cluster.backup',
  'cluster.force-new',
  'cluster.init',
  'cluster.recover',
  'cluster.restore',
  'joinToken.read',
  'node.join',
  'notificationChannel.set',
  'service.pause',
  'service.resume',
  'session.create',
  'session.remove',
  'setup',
  'setup.token',
  'task.exec',
  'task.execEnd',
  'unlockKey.read',
  'volume.read',
  'volume.write',
];

test('whatever is done or refused stands in the audit in words, in both languages', () => {
  const actions = [...(Object.keys(ENDPOINTS) as Operation[]).map(actionOf), ...RECORDED];
  const silent = actions.filter(
    (action) => tellAction(action, 'en') === undefined || tellAction(action, 'fr') === undefined,
  );
  expect(silent).toEqual([]);
});
