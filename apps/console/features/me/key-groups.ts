import type { Messages } from '../../i18n/messages.ts';

/**
 * Message key under `me.keys` that describes a shortcut. The key itself cannot be used: it may contain dots or slashes.
 */
type KeyText = keyof Messages['me']['keys'];

export interface KeyGroup {
  /** Message key of the heading, under `me.keyGroups`. */
  readonly name: keyof Messages['me']['keyGroups'];
  /** Paths of the pages on which the keys are active. Undefined means all pages. */
  readonly pages?: readonly string[];
  /** A key, a sequence (`g o`), a combination (`Ctrl K`) or alternatives (`+ -`). */
  readonly keys: readonly (readonly [key: string, text: KeyText])[];
}

export const KEY_GROUPS: readonly KeyGroup[] = [
  {
    name: 'everywhere',
    keys: [
      ['Ctrl K', 'palette'],
      ['Ctrl `', 'dock'],
      ['?', 'keysHere'],
      ['/', 'filter'],
      ['a', 'activity'],
      ['u', 'undo'],
      ['[', 'navigation'],
      ['g o', 'overview'],
      ['g m', 'map'],
      ['g s', 'services'],
      ['g n', 'nodes'],
      ['g l', 'allLogs'],
      ['g e', 'events'],
      ['g c', 'secrets'],
      ['g ,', 'settings'],
    ],
  },
  {
    name: 'lists',
    keys: [
      ['j', 'down'],
      ['k', 'up'],
      ['Enter', 'open'],
    ],
  },
  {
    name: 'services',
    pages: ['/services'],
    keys: [
      ['n', 'new'],
      ['Space', 'select'],
      ['Shift ↓', 'selectMore'],
      ['l', 'logs'],
      ['x', 'shell'],
      ['s', 'scale'],
      ['+ -', 'steps'],
      ['r', 'restart'],
      ['b', 'rollback'],
      ['e', 'edit'],
    ],
  },
  {
    name: 'service',
    pages: ['/service'],
    keys: [
      ['1', 'tab'],
      ['s', 'scale'],
      ['+ -', 'scale'],
      ['r', 'restart'],
      ['b', 'rollback'],
      ['e', 'edit'],
    ],
  },
  {
    name: 'stacks',
    pages: ['/'],
    keys: [['e', 'edit']],
  },
  {
    name: 'tasks',
    pages: ['/service', '/node', '/map'],
    keys: [
      ['l', 'logs'],
      ['x', 'taskShell'],
    ],
  },
  {
    name: 'task',
    pages: ['/task'],
    keys: [['x', 'taskShell']],
  },
  {
    name: 'containers',
    pages: ['/containers'],
    keys: [
      ['l', 'logs'],
      ['x', 'taskShell'],
      ['r', 'restart'],
    ],
  },
  {
    name: 'secrets',
    pages: ['/secrets', '/configs'],
    keys: [
      ['r', 'newValue'],
      ['v', 'versions'],
    ],
  },
  {
    name: 'map',
    pages: ['/map'],
    keys: [
      ['← ↑ → ↓', 'arrows'],
      ['v', 'colours'],
      ['s', 'siblings'],
    ],
  },
  {
    name: 'logs',
    pages: ['/logs', '/service', '/task', '/container'],
    keys: [
      ['f', 'follow'],
      ['w', 'wrap'],
    ],
  },
  {
    name: 'shells',
    keys: [
      ['Ctrl Shift Enter', 'leaveShell'],
      ['Ctrl Shift C', 'copy'],
    ],
  },
  {
    name: 'editors',
    pages: ['/deploy', '/stacks/new', '/service'],
    keys: [
      ['Ctrl Enter', 'apply'],
      ['Ctrl .', 'fix'],
    ],
  },
];

/** Returns the groups that are active on a page. */
export function keysOn(path: string): readonly KeyGroup[] {
  return KEY_GROUPS.filter(({ pages }) => pages === undefined || pages.includes(path));
}
