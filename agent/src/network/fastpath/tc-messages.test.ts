import { expect, test } from 'vitest';

import { addClsactQdisc, setFilter } from './tc-messages.ts';

test('encodes the clsact qdisc and a bpf filter', () => {
  const qdisc = addClsactQdisc(7);
  // Device, handle, parent, info; then the kind `clsact`.
  expect(`${String(qdisc.type)} ${qdisc.body.toString('hex')}`).toBe(
    '36 00000000070000000000fffff1ffffff000000000b000100636c736163740000',
  );
  const filter = setFilter({ deviceIndex: 7, end: 'leaving', name: 'one', program: 12 });
  expect(filter.type).toBe(44);
  expect(filter.body.toString('hex').match(/.{8}/g)?.join(' ')).toBe(
    // Device, handle, egress parent, priority 1 for IPv4; the kind `bpf`.
    '00000000 07000000 01000000 f3ffffff 08000100 08000100 62706600 ' +
      // Descriptor, name, direct action.
      '1c000200 08000600 0c000000 08000700 6f6e6500 08000800 01000000',
  );
});
