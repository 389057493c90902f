import { expect, test } from 'vitest';

import {
  EMPTY_DOCK,
  TABS_MAX,
  answerRequest,
  closeTab,
  isFull,
  isNew,
  noteShell,
  readDock,
  renameTab,
  tabBeside,
} from './dock-tabs.ts';

const shell = (taskId: string) => ({ kind: 'shell', taskId, name: `web@${taskId}` }) as const;
const two = [shell('a'), shell('b')].reduce(answerRequest, EMPTY_DOCK);

test('activates a new tab, activates the neighbour on close, and closes with the last tab', () => {
  expect(two).toMatchObject({ current: 2, isOpen: true });
  const one = closeTab(two, 2);
  expect(one).toMatchObject({ current: 1, isOpen: true });
  expect(closeTab(one, 1)).toMatchObject({ tabs: [], isOpen: false });
  expect(closeTab(two, 1).current).toBe(2);
});

test('restores tabs and sessions, and falls back to an empty dock for invalid data', () => {
  const open = { phase: 'open', node: 'worker-1', isBack: false } as const;
  const noted = noteShell(two, 1, { state: open, session: 's1' });
  expect(noted.tabs[0]).toMatchObject({ taskId: 'a', session: 's1' });
  expect(noted.tabs.map(isNew)).toEqual([false, true]);
  expect(readDock(JSON.stringify(noted))).toEqual(noted);
  expect(noteShell(noted, 1, { state: open, session: undefined })).toEqual(two);
  expect(readDock(null)).toEqual(EMPTY_DOCK);
  expect(readDock('{"tabs":3}')).toEqual(EMPTY_DOCK);
  expect(readDock('nonsense')).toEqual(EMPTY_DOCK);
});

test('persists the final state of a shell until a new one starts in its tab', () => {
  const ended = { phase: 'ended', code: 3 } as const;
  const over = noteShell(two, 1, { state: ended, session: 's1' });
  expect(over.tabs[0]).toEqual({ ...two.tabs[0], over: ended });
  expect(readDock(JSON.stringify(over))).toEqual(over);
  expect(noteShell(over, 1, { state: { phase: 'connecting' }, session: undefined })).toEqual(two);
});

test('trims a new tab name and ignores a blank one', () => {
  expect(renameTab(two, 1, ' db ').tabs[0]?.name).toBe('db');
  expect(renameTab(two, 1, '  ')).toBe(two);
});

test('rejects a request when full and records the rejected name', () => {
  const full = Array.from({ length: TABS_MAX }, () => shell('a')).reduce(answerRequest, EMPTY_DOCK);
  expect([isFull(two), isFull(full), full.refused]).toEqual([false, true, undefined]);
  const asked = answerRequest({ ...full, isOpen: false }, shell('b'));
  expect(asked).toEqual({ ...full, refused: 'web@b' });
  expect(readDock(JSON.stringify(asked))).toEqual(full);
  expect(answerRequest(closeTab(full, 1), shell('b')).tabs.at(-1)).toMatchObject({ taskId: 'b' });
});

test('wraps around on arrow keys, and keeps the tabs when toggled closed', () => {
  expect([tabBeside(two, 1), tabBeside(two, -1)]).toEqual([1, 1]);
  expect(answerRequest(two, { kind: 'toggle' })).toMatchObject({ isOpen: false, tabs: two.tabs });
});
