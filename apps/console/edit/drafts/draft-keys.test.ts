import { expect, test } from 'vitest';

import { draftKeyPrefix, parseDraftKey } from './draft-keys.ts';

test.each([
  ['c1/ann/deploy', { kind: 'deploy' }],
  ['c1/ann/service/s1', { kind: 'service', id: 's1' }],
  ['c1/ann/service/s1/text', { kind: 'text', id: 's1' }],
  ['c1/ann/stack/shop', { kind: 'stack', name: 'shop' }],
  ['c1/ann/stack/', { kind: 'stack', name: '' }],
  ['c1/ann/git', { kind: 'git' }],
  ['c1/ann/template/gitea', { kind: 'template', name: 'gitea' }],
  ['c1/ann/template/acme/wiki', { kind: 'template', name: 'acme/wiki' }],
  ['c1/ann/stack/shop/git', undefined],
  ['c1/ann/stack/shop/running', undefined],
  ['c1/ann/service/s1/{"memoryLimit":"1G"}', undefined],
  ['c1/anna/deploy', undefined],
  ['c2/ann/deploy', undefined],
  ['c1/ann/moon', undefined],
])('maps the draft key %s to %j', (key, target) => {
  expect(parseDraftKey(draftKeyPrefix('c1', 'ann'), key)).toEqual(target);
});

test('a draft belongs to one project', () => {
  const [inDefault, inProd] = [draftKeyPrefix('c', 'ada'), draftKeyPrefix('c', 'ada', 'prod')];
  expect(parseDraftKey(inProd, `${inProd}deploy`)).toEqual({ kind: 'deploy' });
  expect(parseDraftKey(inDefault, `${inProd}deploy`)).toBeUndefined();
  expect(parseDraftKey(inProd, `${inDefault}deploy`)).toBeUndefined();
});
