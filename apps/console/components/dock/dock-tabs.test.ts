import { expect, test } from 'vitest';

import {
  EMPTY_DOCK,
  TABS_MAX,
  applyDockRequest,
  closeTab,
  isFull,
  isNew,
  recordShellState,
  parseDockState,
  renameTab,
  adjacentTab,
} from './dock-tabs.ts';

const shell = (taskId: string) => ({ kind: 'shell', taskId, name: `web@${taskId}` }) as const;
const two = [shell('a'), shell('b')].reduce(applyDockRequest, EMPTY_DOCK);

test('activates a new tab, activates the neighbour on close, and closes with the last tab', () => {
  expect(two).toMatchObject({ current: 2, isOpen: true });
  const one = closeTab(two, 2);
  expect(one).toMatchObject({ current: 1, isOpen: true });
  expect(closeTab(one, 1)).toMatchObject({ tabs: [], isOpen: false });
  expect(closeTab(two, 1).current).toBe(2);
});

test('restores tabs and sessions, and falls back to an empty dock for invalid data', () => {
  const open = { phase: 'open', node: 'worker-1', isBack: false } as const;
  const updated = recordShellState(two, 1, { state: open, session: 's1' });
  expect(updated.tabs[0]).toMatchObject({ taskId: 'a', session: 's1' });
  expect(updated.tabs.map(isNew)).toEqual([false, true]);
  expect(parseDockState(JSON.stringify(updated))).toEqual(updated);
  expect(recordShellState(updated, 1, { state: open, session: undefined })).toEqual(two);
  expect(parseDockState(null)).toEqual(EMPTY_DOCK);
  expect(parseDockState('{"tabs":3}')).toEqual(EMPTY_DOCK);
  expect(parseDockState('nonsense')).toEqual(EMPTY_DOCK);
});

test('persists the final state of a shell until a new one starts in its tab', () => {
  const ended = { phase: 'ended', code: 3 } as const;
  const over = recordShellState(two, 1, { state: ended, session: 's1' });
  expect(over.tabs[0]).toEqual({ ...two.tabs[0], over: ended });
  expect(parseDockState(JSON.stringify(over))).toEqual(over);
  expect(recordShellState(over, 1, { state: { phase: 'connecting' }, session: undefined })).toEqual(two);
});

test('trims a new tab name and ignores a blank one', () => {
  expect(renameTab(two, 1, ' db ').tabs[0]?.name).toBe('db');
  expect(renameTab(two, 1, '  ')).toBe(two);
});

test('rejects a request when full and records the rejected name', () => {
  const full = Array.from({ length: TABS_MAX }, () => shell('a')).reduce(applyDockRequest, EMPTY_DOCK);
  expect([isFull(two), isFull(full), full.refused]).toEqual([false, true, undefined]);
  const rejected = applyDockRequest({ ...full, isOpen: false }, shell('b'));
  expect(rejected).toEqual({ ...full, refused: 'web@b' });
  expect(parseDockState(JSON.stringify(rejected))).toEqual(full);
  expect(applyDockRequest(closeTab(full, 1), shell('b')).tabs.at(-1)).toMatchObject({ taskId: 'b' });
});

test('wraps around on arrow keys, and keeps the tabs when toggled closed', () => {
  expect([adjacentTab(two, 1), adjacentTab(two, -1)]).toEqual([1, 1]);
  expect(applyDockRequest(two, { kind: 'toggle' })).toMatchObject({ isOpen: false, tabs: two.tabs });
});
