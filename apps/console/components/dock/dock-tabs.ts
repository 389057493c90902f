import type { LogsSelect } from '@skep/contract';

import type { ShellTarget } from '../../terminal/browser-socket.ts';
import { isShellOver, type ShellState } from '../../terminal/exec-session.ts';
import type { DockRequest, PinnedView } from './dock-door.ts';

export type DockTab = {
  readonly key: number;
  readonly name: string;
} & (
  | (ShellTarget & {
      readonly kind: 'shell';
      /** By which a reload finds the shell again. */
      readonly session?: string;
      /** How it ended: a reload says so again, and starts no other. */
      readonly over?: ShellState;
    })
  /** Windows from before an update have tabs without a view. */
  | { readonly kind: 'logs'; readonly select: LogsSelect; readonly view?: PinnedView }
);

/** What is in the dock, as it is remembered over a reload. */
export interface DockTabs {
  readonly tabs: readonly DockTab[];
  readonly current: number;
  readonly isOpen: boolean;
  readonly heightPx: number;
  readonly nextKey: number;
  /** Name of what found no place, until the person has read it. */
  readonly refused?: string | undefined;
}

export const TABS_MAX = 12;
export const HEIGHT_MIN_PX = 160;
/** The frame leaves it four fifths of a lower window. */
export const HEIGHT_MAX_PX = 1200;

export const EMPTY_DOCK: DockTabs = { tabs: [], current: 0, isOpen: false, heightPx: 384, nextKey: 1 };

/** Reads what an earlier page of this window left; anything else is an empty dock. */
export function readDock(text: string | null): DockTabs {
  try {
    const known = JSON.parse(text ?? '{}') as Partial<DockTabs>;
    const stored = { ...EMPTY_DOCK, ...known, refused: undefined };
    return Array.isArray(stored.tabs) ? stored : EMPTY_DOCK;
  } catch {
    return EMPTY_DOCK;
  }
}

/** Each shell takes room on its node, so that there is an end to them. */
export function isFull({ tabs }: DockTabs): boolean {
  return tabs.length >= TABS_MAX;
}

/** A shell that has never run: its terminal takes the focus. */
export function isNew(tab: DockTab): boolean {
  return tab.kind === 'shell' && tab.session === undefined && tab.over === undefined;
}

/** With every place taken nothing is added, and that is told. */
export function answerRequest(dock: DockTabs, request: DockRequest): DockTabs {
  if (request.kind === 'toggle') {
    return { ...dock, isOpen: !dock.isOpen };
  }
  if (isFull(dock)) {
    return { ...dock, isOpen: true, refused: request.name };
  }
  const key = dock.nextKey;
  return {
    ...dock,
    tabs: [...dock.tabs, { ...request, key }],
    current: key,
    isOpen: true,
    nextKey: key + 1,
  };
}

/** The neighbour comes forward; without one the dock closes. */
export function closeTab(dock: DockTabs, key: number): DockTabs {
  const at = dock.tabs.findIndex((tab) => tab.key === key);
  const tabs = dock.tabs.filter((tab) => tab.key !== key);
  const neighbour = tabs[Math.min(at, tabs.length - 1)];
  return {
    ...dock,
    tabs,
    current: dock.current === key ? (neighbour?.key ?? 0) : dock.current,
    isOpen: dock.isOpen && tabs.length > 0,
  };
}

export function renameTab(dock: DockTabs, key: number, name: string): DockTabs {
  const wanted = name.trim().slice(0, 64);
  return wanted === ''
    ? dock
    : { ...dock, tabs: dock.tabs.map((tab) => (tab.key === key ? { ...tab, name: wanted } : tab)) };
}

/** Remembers what a reload needs to know of a shell. */
export function noteShell(
  dock: DockTabs,
  key: number,
  { state, session }: { readonly state: ShellState; readonly session: string | undefined },
): DockTabs {
  return {
    ...dock,
    tabs: dock.tabs.map((tab) => {
      if (tab.key !== key || tab.kind !== 'shell') {
        return tab;
      }
      const { session: _session, over: _over, ...rest } = tab;
      if (isShellOver(state)) {
        return { ...rest, over: state };
      }
      return session === undefined ? rest : { ...rest, session };
    }),
  };
}

/** The tab that an arrow key goes to, in a circle. */
export function tabBeside({ tabs, current }: DockTabs, step: 1 | -1): number {
  const at = tabs.findIndex(({ key }) => key === current);
  return tabs[(at + step + tabs.length) % tabs.length]?.key ?? current;
}
