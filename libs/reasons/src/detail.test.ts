import type { AuditDetailPart } from '@skep/model';
import { expect, test } from 'vitest';

import { describeDetail } from './detail.ts';
import { LANGUAGES } from './languages.ts';

const part = (code: string, what?: string, more?: string): AuditDetailPart =>
  what === undefined ? { code } : { code, params: { what, ...(more !== undefined && { more }) } };
const object = (code: string, kind: string, name: string): AuditDetailPart => ({
  code,
  params: { kind, name },
});

test.each([
  [[part('none')], 'no change', 'aucun changement'],
  [[part('role', 'admin')], 'role admin', 'rôle admin'],
  [[part('days', 'viewer', '30')], 'role viewer, 30 days', 'rôle viewer, 30 jours'],
  [
    [part('toRevision', '7'), part('none')],
    'to revision 7: no change',
    'vers la révision 7\u202f: aucun changement',
  ],
  [[part('onNode', 'n1'), part('unused')], 'on n1: unused', 'sur n1\u202f: inutilisé'],
  [
    [part('pulled'), part('text', 'image a -> b')],
    'pulled again: image a -> b',
    'nouveau pull\u202f: image a -> b',
  ],
  [
    [
      part('revision', '4'),
      object('created', 'service', 'web'),
      object('created', 'network', 'net'),
      object('removed', 'config', 'old'),
    ],
    'revision 4: created service web, network net; removed config old',
    'révision 4\u202f: créé\u202f: service web, réseau net; supprimé\u202f: config old',
  ],
])('describes %j in both languages', (detailParts, english, french) => {
  expect(describeDetail({ detailParts }, LANGUAGES.en)).toBe(english);
  expect(describeDetail({ detailParts }, LANGUAGES.fr)).toBe(french);
});

test.each(['for this the quorum is missing', 'role admin', ''])(
  'shows "%s", which has no codes, as it is',
  (detail) => {
    expect(describeDetail({ detail }, LANGUAGES.fr)).toBe(detail);
  },
);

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
