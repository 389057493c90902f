import { expect, test } from 'vitest';

import { describeEvent, type EventFacts } from './event.ts';
import { LANGUAGES, type Language } from './languages.ts';

const textOf = (event: Partial<EventFacts>, language: Language = 'en'): string | undefined =>
  describeEvent(
    { action: 'node.ready', severity: 'info', target: { name: 'web' }, ...event },
    { texts: LANGUAGES[language], time: String },
  );

test('describes an event from its action and attributes', () => {
  expect(textOf({})).toBe('Node web is ready.');
  expect(textOf({}, 'fr')).toBe('Le nœud web est prêt.');
  expect(textOf({ action: 'service.updated', attributes: { by: 'user:ann' } }, 'fr')).toBe(
    'ann a modifié le service web.',
  );
});

test('names the user who drained a node', () => {
  expect(textOf({ action: 'node.drain', attributes: { by: 'user:ann' } })).toBe('ann drained node web.');
  expect(textOf({ action: 'node.drain' })).toBeUndefined();
});

test('returns undefined for missing attributes or an unknown action', () => {
  expect(textOf({ action: 'service.updated' })).toBeUndefined();
  expect(textOf({ action: 'moon.rose' })).toBeUndefined();
  expect(textOf({ target: {} })).toBeUndefined();
});

test('reports the failures of a completed rollout', () => {
  const attributes = { failed: '1', total: '3' };
  expect(textOf({ action: 'rollout.completed' })).toBe('Update of web completed.');
  expect(textOf({ action: 'rollout.completed', severity: 'warning' })).toBeUndefined();
  expect(textOf({ action: 'rollout.completed', severity: 'warning', attributes })).toMatch(/in 1 of 3 slots/);
});

test('distinguishes a pause after failures from a manual pause', () => {
  const action = 'rollout.paused';
  expect(textOf({ action, severity: 'error', attributes: { failed: '1', total: '3' } })).toMatch(
    /1 of 3 slots/,
  );
  expect(textOf({ action, attributes: { by: 'user:ann' } })).toBe('ann paused the update of web.');
  expect(textOf({ action: 'rollout.resumed', attributes: { by: 'user:ann' } }, 'fr')).toBe(
    'ann a repris la mise à jour de web.',
  );
  expect(textOf({ action })).toBeUndefined();
});

test.each(['backup.incomplete', 'backup.damaged', 'backup.failed'])('includes the cause in %s', (action) => {
  expect(textOf({ action, attributes: { why: 'disk full' } }, 'fr')).toMatch(/sauvegarde.* disk full$/);
  expect(textOf({ action })).toBeUndefined();
});

test('names the setting that an upgrade changed, and the effect', () => {
  const attributes = { setting: 'pinDigests', effect: 'all tasks run the same image' };
  expect(textOf({ action: 'cluster.default_applied', attributes })).toBe(
    'The upgrade changed pinDigests: all tasks run the same image.',
  );
});

test('names the slot of a task that ran out of memory', () => {
  const attributes = { service: 'web', slot: '2' };
  expect(textOf({ action: 'task.oom', attributes }, 'fr')).toBe('web.2 a manqué de mémoire (OOM).');
});

test('includes the reason of a failed task', () => {
  const common = { service: 'web', slot: '2', node: 'h1', reason: 'run.exit' };
  const event = { action: 'task.failed', severity: 'warning' } as const;
  expect(textOf({ ...event, attributes: { ...common, 'reason.code': '3' } })).toBe(
    'web.2: The container exited with code 3.',
  );
  expect(textOf({ ...event, attributes: common })).toBeUndefined();
  expect(textOf({ ...event, attributes: { service: 'web', slot: '2' } })).toBeUndefined();
  const ofGlobal = { ...common, slot: '0', reason: 'run.oom', 'reason.limit': '64 MiB' };
  expect(textOf({ ...event, attributes: ofGlobal }, 'fr')).toMatch(/^web\u202F: Mémoire insuffisante/);
});

test.each([
  ['rollout.completed', 'Rollback of web completed.'],
  ['rollout.paused', 'ann paused the rollback of web.'],
  ['rollout.resumed', 'ann resumed the rollback of web.'],
  ['service.updated', 'ann rolled back service web.'],
  ['stack.deployed', 'ann rolled back stack web to revision 2.'],
])('describes %s of a rollback', (action, text) => {
  expect(textOf({ action, attributes: { by: 'user:ann', rollback: 'true', toRevision: '2' } })).toBe(text);
});

test('does not count rejected tasks as exits', () => {
  const attributes = { service: 'web', slot: '1', count: '3', within: '10s', rejected: 'true' };
  expect(textOf({ action: 'task.looping', attributes })).toBe(
    'web.1: failed to start 3 times in 10s; retrying.',
  );
});
