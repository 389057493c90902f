import type { LogsSelect } from '@skep/contract';

import type { ShellTarget } from '../../terminal/browser-socket.ts';
import { isShellOver, type ShellState } from '../../terminal/exec-session.ts';
import type { DockRequest, PinnedView } from './dock-requests.ts';

export type DockTab = {
  readonly key: number;
  readonly name: string;
} & (
  | (ShellTarget & {
      readonly kind: 'shell';
      /** The exec session to resume after a reload. */
      readonly session?: string;
      /** The final state. A reload shows it again instead of starting a new shell. */
      readonly over?: ShellState;
    })
  | { readonly kind: 'logs'; readonly select: LogsSelect; readonly view?: PinnedView }
);

/** The dock's state, which persists across reloads. */
export interface DockState {
  readonly tabs: readonly DockTab[];
  readonly current: number;
  readonly isOpen: boolean;
  readonly heightPx: number;
  readonly nextKey: number;
  /** The name of the tab that was rejected because the dock is full, until the user dismisses the notice. */
  readonly refused?: string | undefined;
}

export const TABS_MAX = 12;
export const HEIGHT_MIN_PX = 160;
/** The layout also limits the dock to 80% of the window height. */
export const HEIGHT_MAX_PX = 1200;

export const EMPTY_DOCK: DockState = { tabs: [], current: 0, isOpen: false, heightPx: 384, nextKey: 1 };

/** Parses the stored state. Returns an empty dock for invalid data. */
export function parseDockState(text: string | null): DockState {
  try {
    const parsed = JSON.parse(text ?? '{}') as Partial<DockState>;
    const stored = { ...EMPTY_DOCK, ...parsed, refused: undefined };
    return Array.isArray(stored.tabs) ? { ...stored, tabs: stored.tabs.map(afterReload) } : EMPTY_DOCK;
  } catch {
    return EMPTY_DOCK;
  }
}

/** A reload ends a one-off task, and must not run its command again. */
function afterReload(tab: DockTab): DockTab {
  return 'serviceId' in tab ? { ...tab, over: tab.over ?? { phase: 'lost' } } : tab;
}

/** Tabs are limited because each shell uses resources on its node. */
export function isFull({ tabs }: DockState): boolean {
  return tabs.length >= TABS_MAX;
}

/** Returns whether the tab is a shell that has not started yet. Its terminal gets the focus. */
export function isNew(tab: DockTab): boolean {
  return tab.kind === 'shell' && tab.session === undefined && tab.over === undefined;
}

/** Applies a request. A full dock adds no tab and records the rejection. */
export function applyDockRequest(dock: DockState, request: DockRequest): DockState {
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

/** Closes a tab and activates its neighbour. Closing the last tab closes the dock. */
export function closeTab(dock: DockState, key: number): DockState {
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

export function renameTab(dock: DockState, key: number, name: string): DockState {
  const trimmed = name.trim().slice(0, 64);
  return trimmed === ''
    ? dock
    : { ...dock, tabs: dock.tabs.map((tab) => (tab.key === key ? { ...tab, name: trimmed } : tab)) };
}

/** Records a shell's session or final state for the next reload. */
export function recordShellState(
  dock: DockState,
  key: number,
  { state, session }: { readonly state: ShellState; readonly session: string | undefined },
): DockState {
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

/** Returns the key of the next or previous tab, wrapping around. */
export function adjacentTab({ tabs, current }: DockState, step: 1 | -1): number {
  const at = tabs.findIndex(({ key }) => key === current);
  return tabs[(at + step + tabs.length) % tabs.length]?.key ?? current;
}
