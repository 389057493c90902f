import { expect, test } from 'vitest';

import { parseDetail } from './audit-detail-text.ts';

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
  expect(parseDetail(text)).toMatchObject([{ code }]);
});

test.each([
  ['to revision 7: no change', ['toRevision', 'none']],
  [
    'revision 4: created service web, network net; removed config old',
    ['revision', 'created', 'created', 'removed'],
  ],
  ['for this the quorum is missing', ['text']],
  ['', []],
])('"%s" has the codes %j', (text, codes) => {
  expect(parseDetail(text).map(({ code }) => code)).toEqual(codes);
});

test('a change of availability can be reverted', () => {
  expect(parseDetail('labels, availability active -> drain')).toMatchObject([
    { params: { availabilityBefore: 'active', availabilityAfter: 'drain' } },
  ]);
});
