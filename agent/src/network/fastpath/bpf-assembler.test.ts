import { expect, test } from 'vitest';

import {
  add,
  and,
  assemble,
  call,
  exit,
  jump,
  jumpIf,
  load,
  loadArray,
  loadMap,
  or32,
  set,
  store,
  subtract,
} from './bpf-assembler.ts';
import type { Line } from './bpf-assembler.ts';

const bytes = (...lines: readonly Line[]): string[] => assemble(lines).toString('hex').match(/.{16}/g) ?? [];

test('encodes instructions byte for byte', () => {
  expect(bytes(set('r0', -1), set('r6', 'r1'), add('r3', -62), subtract('r0', 'r1'), and('r1', 7))).toEqual([
    'b7000000ffffffff',
    'bf16000000000000',
    '07030000c2ffffff',
    '1f10000000000000',
    '5701000007000000',
  ]);
  expect(bytes(or32('r2', 0x80000000), load(2, 'r1', 'r10', -62), load(8, 'r1', 'r7', 0))).toEqual([
    '4402000000000080',
    '69a1c2ff00000000',
    '7971000000000000',
  ]);
  expect(bytes(store(4, 'r10', -68, 1), store(8, 'r10', -96, 'r0'), call(26), exit())).toEqual([
    '620abcff01000000',
    '7b0aa0ff00000000',
    '850000001a000000',
    '9500000000000000',
  ]);
});

test('a map load takes two instruction slots, which jump offsets count', () => {
  const program = [
    jumpIf('r0', '==', 0, 'end'),
    loadMap('r1', 9),
    loadArray('r2', 9),
    jump('end'),
    'end',
    exit(),
  ];
  expect(bytes(...program)).toEqual([
    '1500050000000000',
    '1811000009000000',
    '0000000000000000',
    '1822000009000000',
    '0000000000000000',
    '0500000000000000',
    '9500000000000000',
  ]);
  expect(bytes('start', jumpIf('r1', '!=', 'r2', 'start'), jumpIf('r0', '>', 5, 'start'))).toEqual([
    '5d21ffff00000000',
    '2500feff05000000',
  ]);
});

test('rejects a jump to an undefined label', () => {
  expect(() => assemble([jump('nowhere')])).toThrow(/nowhere/);
});
