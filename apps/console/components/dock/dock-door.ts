import type { LogsSelect } from '@skep/contract';

import type { LogChoice } from '../../logs/choice.ts';
import type { LogRange } from '../../logs/messages.ts';
import type { ShellTarget } from '../../terminal/browser-socket.ts';

/** How logs were read when they were pinned. */
export interface PinnedView {
  /** Socket of a container that is of no service. */
  readonly path?: string;
  /** What was chosen, where names come and go by themselves. */
  readonly chosen?: string;
  readonly range: LogRange;
  readonly isCurrentOnly: boolean;
  readonly first: LogChoice;
}

/** What may be put into the dock. This file is in every page; the dock itself is loaded with the first request. */
export type DockRequest =
  | (ShellTarget & {
      readonly kind: 'shell';
      readonly name: string;
      /** Goes on with this one. */
      readonly session?: string;
    })
  | {
      readonly kind: 'logs';
      readonly select: LogsSelect;
      readonly name: string;
      readonly view: PinnedView;
    }
  | { readonly kind: 'toggle' };

/** Where tabs are remembered until the window is closed. */
export const DOCK_KEY = 'skep.dock';

const waiting: DockRequest[] = [];
const listeners = new Set<(request: DockRequest) => void>();
/** What was typed for the shell that was asked for last, before its terminal was there. */
let early = '';

export function askDock(request: DockRequest): void {
  early = '';
  waiting.push(request);
  listeners.forEach((listener) => {
    listener(request);
  });
}

export function takeDockRequests(): readonly DockRequest[] {
  return waiting.splice(0);
}

export function keepForShell(text: string): void {
  early += text;
}

export function takeForShell(): string {
  const text = early;
  early = '';
  return text;
}

export function onDockRequest(listener: (request: DockRequest) => void): () => void {
  listeners.add(listener);
  return () => {
    listeners.delete(listener);
  };
}
