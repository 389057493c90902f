import { expect, test } from 'vitest';

import { TooltipCoordinator } from './tooltip-coordinator.ts';

test('uses the short delay while a tooltip is open and just after it closes', () => {
  const coordinator = new TooltipCoordinator();
  const close = () => undefined;
  expect(coordinator.delayMs(0)).toBe(350);
  coordinator.begin(close);
  expect(coordinator.delayMs(1_000)).toBe(100);
  coordinator.end(close, 1_000);
  expect(coordinator.delayMs(1_199)).toBe(100);
  expect(coordinator.delayMs(1_200)).toBe(350);
});

test('opening a tooltip closes the previous one, whose end is then ignored', () => {
  const coordinator = new TooltipCoordinator();
  const closed: string[] = [];
  const first = () => {
    closed.push('first');
    coordinator.end(first, 10);
  };
  const second = () => closed.push('second');
  coordinator.begin(first);
  coordinator.begin(first);
  expect(closed).toEqual([]);
  coordinator.begin(second);
  expect(closed).toEqual(['first']);
  expect(coordinator.delayMs(10_000)).toBe(100);
});
