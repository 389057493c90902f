import { expect, test } from 'vitest';

import { storedDetail, describeDetail } from './detail.ts';
import { LANGUAGES } from './languages.ts';
import { legacyDetailParts } from './legacy-detail.ts';

test.each([
  ['no change', 'aucun changement'],
  ['role admin', 'rôle admin'],
  ['changed own password', 'modifié sur son propre compte\u202f: password'],
  ['to revision 7: no change', 'vers la révision 7\u202f: aucun changement'],
  ['on worker-1: nobody used it', 'sur worker-1\u202f: inutilisé'],
  ['task.container.image a:1 -> a:2', 'task.container.image a:1 -> a:2'],
  [
    'revision 4: created service web, network net; removed config old',
    'révision 4\u202f: créé\u202f: service web, réseau net; supprimé\u202f: config old',
  ],
  ['revision 5: nothing changed', 'révision 5\u202f: aucune modification'],
  ['pulled again: task.container.image a -> b', 'nouveau pull\u202f: task.container.image a -> b'],
  ['for web, api', 'pour web, api'],
  ['for this the quorum is missing', 'for this the quorum is missing'],
  ['role viewer, 30 days', 'rôle viewer, 30 jours'],
  ['', ''],
])('translates the recognised parts of "%s" to French', (detail, french) => {
  expect(describeDetail({ detail }, LANGUAGES.fr)).toBe(french);
});

test.each([
  'no change',
  'image web:1',
  'to revision 7: a 1 -> 2',
  'revision 4: created service web, network net; removed config old',
  'role viewer, 30 days',
  'all sessions',
])('leaves "%s" unchanged in English', (detail) => {
  expect(describeDetail({ detail }, LANGUAGES.en)).toBe(detail);
});

test.each([
  ['the program sh -c ls', 'command sh -c ls'],
  ['on n1: nobody used it', 'on n1: unused'],
])('the stored text "%s" is shown as "%s"', (detail, shown) => {
  expect(describeDetail({ detail }, LANGUAGES.en)).toBe(shown);
  expect(storedDetail(legacyDetailParts(detail), LANGUAGES.en)).toBe(detail);
});

test('translates a detail from its codes, regardless of its English text', () => {
  const detailParts = [
    { code: 'revision', params: { what: '4' } },
    { code: 'created', params: { kind: 'network', name: 'net' } },
  ];
  expect(describeDetail({ detail: 'reworded', detailParts }, LANGUAGES.fr)).toBe(
    'révision 4\u202f: créé\u202f: réseau net',
  );
});

test('a code of a newer version falls back to the English text', () => {
  const detailParts = [{ code: 'onNode', params: { what: 'n1' } }, { code: 'future' }];
  expect(describeDetail({ detail: 'on n1: new', detailParts }, LANGUAGES.fr)).toBe('on n1: new');
});

test.each(
  Object.entries({
    none: 'no change',
    nothing: 'nothing changed',
    image: 'image web:1',
    role: 'role admin',
    day: 'role admin, 1 day',
    days: 'role admin, 2 days',
    ownChanged: 'changed own password',
    changed: 'changed role',
    toRevision: 'to revision 3',
    revision: 'revision 3',
    allSessions: 'all sessions',
    labels: 'labels',
    onNode: 'on n1',
    unused: 'nobody used it',
    linkMade: 'made a link by which they choose a password',
    linkUsed: 'chose a password by a link',
    newVersion: 'a new version',
    forServices: 'for web, api',
    pulled: 'pulled again',
    login: 'with a registry login',
    joined: 'joined as worker',
    shell: 'a shell',
    same: 'the same value',
    other: 'another value',
    program: 'the program sh',
  }),
)('the code %s is recognised in the text of released versions', (code, text) => {
  expect(legacyDetailParts(text)).toMatchObject([{ code }]);
  expect(storedDetail(legacyDetailParts(text), LANGUAGES.en)).toBe(text);
});
