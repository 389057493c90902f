import { expect, test } from 'vitest';

import { tellEvent, type EventFacts } from './event.ts';
import { LANGUAGES, type Language } from './languages.ts';

const tell = (event: Partial<EventFacts>, language: Language = 'en'): string | undefined =>
  tellEvent(
    { action: 'node.ready', severity: 'info', target: { name: 'web' }, ...event },
    { texts: LANGUAGES[language], time: String },
  );

test('describes an event from its action and attributes', () => {
  expect(tell({})).toBe('Node web is ready.');
  expect(tell({}, 'fr')).toBe('Le nœud web est prêt.');
  expect(tell({ action: 'service.updated', attributes: { by: 'user:ann' } }, 'fr')).toBe(
    'ann a modifié le service web.',
  );
});

test('names the user who drained a node', () => {
  expect(tell({ action: 'node.drain', attributes: { by: 'user:ann' } })).toBe('ann drained node web.');
  expect(tell({ action: 'node.drain' })).toBeUndefined();
});

test('returns undefined for missing attributes or an unknown action', () => {
  expect(tell({ action: 'service.updated' })).toBeUndefined();
  expect(tell({ action: 'moon.rose' })).toBeUndefined();
  expect(tell({ target: {} })).toBeUndefined();
});

test('reports the failures of a completed rollout', () => {
  const attributes = { failed: '1', total: '3' };
  expect(tell({ action: 'rollout.completed' })).toBe('Update of web completed.');
  expect(tell({ action: 'rollout.completed', severity: 'warning' })).toBeUndefined();
  expect(tell({ action: 'rollout.completed', severity: 'warning', attributes })).toMatch(/in 1 of 3 slots/);
});

test('distinguishes a pause after failures from a manual pause', () => {
  const action = 'rollout.paused';
  expect(tell({ action, severity: 'error', attributes: { failed: '1', total: '3' } })).toMatch(
    /1 of 3 slots/,
  );
  expect(tell({ action, attributes: { by: 'user:ann' } })).toBe('ann paused the update of web.');
  expect(tell({ action: 'rollout.resumed', attributes: { by: 'user:ann' } }, 'fr')).toBe(
    'ann a repris la mise à jour de web.',
  );
  expect(tell({ action })).toBeUndefined();
});

test.each(['backup.incomplete', 'backup.damaged', 'backup.failed'])('includes the cause in %s', (action) => {
  expect(tell({ action, attributes: { why: 'disk full' } }, 'fr')).toMatch(/sauvegarde.* disk full$/);
  expect(tell({ action })).toBeUndefined();
});

test('names the slot of a task that ran out of memory', () => {
  const attributes = { service: 'web', slot: '2' };
  expect(tell({ action: 'task.oom', attributes }, 'fr')).toBe('web.2 a manqué de mémoire (OOM).');
});

test('includes the reason of a failed task', () => {
  const known = { service: 'web', slot: '2', node: 'h1', reason: 'run.exit' };
  const event = { action: 'task.failed', severity: 'warning' } as const;
  expect(tell({ ...event, attributes: { ...known, 'reason.code': '3' } })).toBe(
    'web.2: The container exited with code 3.',
  );
  expect(tell({ ...event, attributes: known })).toBeUndefined();
  expect(tell({ ...event, attributes: { service: 'web', slot: '2' } })).toBeUndefined();
  const ofGlobal = { ...known, slot: '0', reason: 'run.oom', 'reason.limit': '64 MiB' };
  expect(tell({ ...event, attributes: ofGlobal }, 'fr')).toMatch(/^web: Mémoire insuffisante/);
});
