import fc from 'fast-check';
import { expect, test } from 'vitest';

import { ReferenceTable } from './reference-table.ts';

test.each([10, 1000])('listing the names of an image reads no other reference, with %i images', (count) => {
  const table = new ReferenceTable();
  let reads = 0;
  for (let index = 0; index < count; index += 1) {
    table.set(`app:${String(index)}`, {
      digest: '',
      get imageId() {
        reads += 1;
        return String(index);
      },
    });
  }
  reads = 0;
  expect(table.namesOf('7')).toEqual(['app:7']);
  expect(reads).toBeLessThanOrEqual(1);
});

test('the index agrees with a scan of all references', () => {
  const ids = ['a', 'b', 'c'];
  const change = fc.tuple(fc.constantFrom('x', 'y', 'z'), fc.constantFrom(...ids, undefined));
  fc.assert(
    fc.property(fc.array(change), (changes) => {
      const table = new ReferenceTable();
      changes.forEach(([name, imageId]) =>
        imageId === undefined ? table.delete(name) : table.set(name, { imageId, digest: '' }),
      );
      for (const id of ids) {
        const scanned = [...new Map(changes)].filter(([, imageId]) => imageId === id).map(([name]) => name);
        expect(table.namesOf(id).toSorted()).toEqual(scanned.toSorted());
      }
    }),
  );
});
