import { expect, test } from 'vitest';

import { mergeListings, type DestinationListing } from './copy-listing.ts';

const VOLUME = { node: 'h1', name: 'db', dataId: 'x' };

function listing(
  place: string,
  recorded: string[],
  backups?: string[],
  problem?: string,
): DestinationListing {
  const records = recorded.map((name) => ({
    name,
    place,
    nodeId: 'n1',
    endedAtMs: 1,
    rev: 1,
    volumes: [VOLUME],
  }));
  if (backups === undefined) {
    return { place, records, result: { status: 'rejected', reason: new Error('down') } };
  }
  const volumes = backups.map((backup) => ({
    ...VOLUME,
    backup,
    format: 'chunks' as const,
    ...(problem === undefined ? {} : { problem }),
  }));
  return {
    place,
    records,
    result: { status: 'fulfilled', value: { backups, volumes, images: [], statuses: new Map() } },
  };
}

const merged = (...listings: DestinationListing[]): unknown[] =>
  mergeListings(listings, false).map(({ backup, isDamaged = false, places }) => [backup, isDamaged, places]);

test('a copy is damaged only if no destination has it intact', () => {
  expect(merged(listing('/a', [], ['b1', 'b2'], 'a pack is missing'), listing('/b', [], ['b1']))).toEqual([
    ['b1', false, ['/b', '/a']],
    ['b2', true, ['/a']],
  ]);
});

test.each([[undefined], [[]]])(
  'an unreachable or empty destination does not hide a newer backup',
  (stored) => {
    expect(merged(listing('/a', ['b1', 'b2'], stored), listing('/b', [], ['b1']))).toEqual([
      ['b1', false, ['/b']],
      ['b2', true, []],
    ]);
  },
);

test('fails if no destination responds, or if one does not and the records were rewound', () => {
  expect(() => merged(listing('/a', []))).toThrow('down');
  expect(() => mergeListings([listing('/a', []), listing('/b', [], ['b1'])], true)).toThrow(
    '/a may have newer backups',
  );
});
