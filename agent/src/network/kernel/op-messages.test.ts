import { expect, test } from 'vitest';

import type { KernelObject } from './kernel-object.ts';
import { opRequests } from './op-messages.ts';
import type { KernelOp } from './reconcile.ts';

const route = (more: Partial<Extract<KernelObject, { kind: 'route' }>>): KernelObject => ({
  kind: 'route',
  table: 5300,
  destination: '10.0.1.12/32',
  type: 'unicast',
  ...more,
});
const remote = route({ device: 'skx1001', via: '10.88.0.2' });
const bytes = (op: KernelOp): string[] =>
  (opRequests(op, () => 7) ?? []).map(({ type, body }) => `${String(type)} ${body.toString('hex')}`);

test('encodes route operations byte for byte', () => {
  // Family, length, ..., protocol `kernel`, scope, kind; flags; then table 5300, destination, gateway and device.
  const [table, destination] = ['08000f00b4140000', '080001000a00010c'];
  expect(bytes({ type: 'add', object: remote })).toEqual([
    `24 022000000002000104000000${table}${destination}080005000a5800020800040007000000`,
  ]);
  expect(bytes({ type: 'add', object: route({ device: 'skv1' }) })).toEqual([
    `24 022000000002fd0100000000${table}${destination}0800040007000000`,
  ]);
  expect(bytes({ type: 'change', object: route({ type: 'unreachable' }) })).toEqual([
    `24 022000000002000700000000${table}${destination}`,
  ]);
  expect(bytes({ type: 'remove', object: remote })).toEqual([
    `25 022000000000ff0000000000${table}${destination}`,
  ]);
});

test('returns undefined for a route through a missing device, unless it is removed', () => {
  expect(opRequests({ type: 'add', object: remote }, () => undefined)).toBeUndefined();
  expect(opRequests({ type: 'remove', object: remote }, () => undefined)).toHaveLength(1);
});
