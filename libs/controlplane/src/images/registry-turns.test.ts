import { beforeEach, expect, test } from 'vitest';

import { RegistryTurns } from './registry-turns.ts';

const LINE = 1;
let turns: RegistryTurns;
let held: string | undefined;
const look = (): string | undefined => held;
const state = (nowMs: number): string | undefined => turns.of('app', nowMs)?.state;

beforeEach(() => {
  turns = new RegistryTurns();
  held = undefined;
  turns.begin('app', { nodeId: 'n1', lineId: LINE, before: undefined }, 0);
});

test('holds a lease until its connection closes, and remembers a failure for 30 seconds', () => {
  expect(state(1e9)).toBe('asking');
  turns.end(LINE, look, 1_000);
  expect(state(30_999)).toBe('failed');
  expect(state(31_000)).toBeUndefined();
});

test('remembers a successful pull for a minute', () => {
  turns.told('n1', look, 500);
  expect(state(500)).toBe('asking');
  held = 'a';
  turns.told('n2', look, 500);
  expect(state(500)).toBe('asking');
  turns.told('n1', look, 1_000);
  expect(state(60_999)).toBe('got');
  expect(state(61_000)).toBeUndefined();
});

test('completes the pull of an unchanged image only when the connection closes', () => {
  held = 'a';
  turns.begin('app', { nodeId: 'n1', lineId: LINE, before: 'a' }, 0);
  turns.told('n1', look, 1);
  expect(state(1)).toBe('asking');
  turns.end(LINE, look, 2);
  expect(state(2)).toBe('got');
});

test("completes the pull if the node's report arrives after its connection has closed", () => {
  turns.end(LINE, look, 1);
  held = 'a';
  turns.told('n1', look, 2);
  expect(state(2)).toBe('got');
});

test('lets only the lease holder report a registry failure', () => {
  turns.fail('app', 2, 1);
  expect(state(1)).toBe('asking');
  turns.fail('app', LINE, 1);
  expect(state(1)).toBe('failed');
});
