import { expect, test } from 'vitest';

import { mergeAttachments } from './references.ts';

const provider = { referenceOf: (ref: string) => (['front', 'f00d'].includes(ref) ? 'front' : undefined) };

test('merges attachments that refer to one network by name and by ID', () => {
  const attachments = [
    { network: 'f00d', aliases: ['db'], ipv4Address: '10.0.0.7' },
    { network: 'other' },
    { network: 'front', aliases: ['db', 'data'], links: ['a:b'], ipv4Address: '10.0.0.8' },
  ];
  expect(mergeAttachments(provider, attachments)).toEqual([
    { network: 'front', aliases: ['db', 'data'], links: ['a:b'], ipv4Address: '10.0.0.8' },
    { network: 'other' },
  ]);
  expect(mergeAttachments(undefined, [{ network: 'f00d' }])).toEqual([{ network: 'f00d' }]);
});
