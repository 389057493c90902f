import { beforeEach, expect, test } from 'vitest';

import { PullLeases } from './pull-leases.ts';

const CONNECTION = 1;
let leases: PullLeases;
let held: string | undefined;
const manifestOf = (): string | undefined => held;
const state = (nowMs: number): string | undefined => leases.get('app', nowMs)?.state;

beforeEach(() => {
  leases = new PullLeases();
  held = undefined;
  leases.acquire('app', { nodeId: 'n1', connectionId: CONNECTION, before: undefined }, 0);
});

test('holds a lease until its connection closes, and remembers a failure for 30 seconds', () => {
  expect(state(1e9)).toBe('asking');
  leases.release(CONNECTION, manifestOf, 1_000);
  expect(state(30_999)).toBe('failed');
  expect(state(31_000)).toBeUndefined();
});

test('remembers a successful pull for a minute', () => {
  leases.onReport('n1', manifestOf, 500);
  expect(state(500)).toBe('asking');
  held = 'a';
  leases.onReport('n2', manifestOf, 500);
  expect(state(500)).toBe('asking');
  leases.onReport('n1', manifestOf, 1_000);
  expect(state(60_999)).toBe('got');
  expect(state(61_000)).toBeUndefined();
});

test('completes the pull of an unchanged image only when the connection closes', () => {
  held = 'a';
  leases.acquire('app', { nodeId: 'n1', connectionId: CONNECTION, before: 'a' }, 0);
  leases.onReport('n1', manifestOf, 1);
  expect(state(1)).toBe('asking');
  leases.release(CONNECTION, manifestOf, 2);
  expect(state(2)).toBe('got');
});

test("completes the pull if the node's report arrives after its connection has closed", () => {
  leases.release(CONNECTION, manifestOf, 1);
  held = 'a';
  leases.onReport('n1', manifestOf, 2);
  expect(state(2)).toBe('got');
});

test('lets only the lease holder report a registry failure', () => {
  leases.fail('app', 2, 1);
  expect(state(1)).toBe('asking');
  leases.fail('app', CONNECTION, 1);
  expect(state(1)).toBe('failed');
});
