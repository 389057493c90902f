import { expect, test } from 'vitest';

import { icuAssembly, trimIcuData } from './icu-data.ts';

/** Returns a 32-byte ICU data header. */
function header(): Buffer {
  const bytes = Buffer.alloc(32);
  bytes.writeUInt16LE(bytes.length);
  bytes.write('\xda\x27', 2, 'latin1');
  bytes.write('CmnD', 12, 'latin1');
  return bytes;
}

/** Builds an ICU data package as ICU's tools do. Offsets are relative to the end of the header. */
function icuData(items: Readonly<Record<string, string>>): Buffer {
  const names = Object.keys(items).toSorted();
  const table = Buffer.alloc(4 + names.length * 8);
  table.writeUInt32LE(names.length);
  const body: Buffer[] = [table];
  const add = (part: Buffer): number => {
    const at = Buffer.concat(body).length;
    body.push(part);
    return at;
  };
  for (const [index, name] of names.entries()) {
    table.writeUInt32LE(add(Buffer.from(`icudt60l/${name}\0`)), 4 + index * 8);
  }
  for (const [index, name] of names.entries()) {
    add(Buffer.alloc(-Buffer.concat(body).length & 15));
    table.writeUInt32LE(add(Buffer.from(items[name] ?? '')), 8 + index * 8);
  }
  return Buffer.concat([header(), ...body]);
}

const NEEDED = { 'coll/root.res': 'order', 'coll/ucadata.icu': 'x'.repeat(17), 'root.res': 'rest' };

test('removes locales and keeps the root collation, with aligned items', () => {
  const all = icuData({ ...NEEDED, 'coll/de.res': 'German', 'de.res': 'German', 'zone/de.res': 'times' });
  const library = Buffer.concat([Buffer.from('\x7fELF and more'), all]);
  const trimmed = trimIcuData(library);
  expect(trimmed.subarray(0, 32)).toEqual(header());
  expect(trimmed.includes('German')).toBe(false);

  const body = trimmed.subarray(32);
  const found = [0, 1, 2].map((index) => {
    const [name, at] = [body.readUInt32LE(4 + index * 8), body.readUInt32LE(8 + index * 8)];
    expect(at % 16).toBe(0);
    return [body.toString('latin1', name, body.indexOf(0, name)), body.toString('latin1', at, at + 4)];
  });
  expect(body.readUInt32LE(0)).toBe(3);
  expect(found).toEqual([
    ['icudt60l/coll/root.res', 'orde'],
    ['icudt60l/coll/ucadata.icu', 'xxxx'],
    ['icudt60l/root.res', 'rest'],
  ]);
});

test('rejects missing or incomplete ICU data', () => {
  expect(() => trimIcuData(Buffer.from('\x7fELF'))).toThrow('no ICU data found');
  expect(() => trimIcuData(icuData({ 'root.res': '' }))).toThrow('found only 1 of the required ICU items');
});

test('exports the data under the versioned symbol name', () => {
  const lines = icuAssembly('libicudata.so.60', 'icu.dat').split('\n');
  expect(lines).toContain('.globl icudt60_dat');
  expect(lines).toContain('icudt60_dat: .incbin "icu.dat"');
});
