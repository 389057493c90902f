import type { LogsSelect } from '@skep/contract';

import type { LogSettings } from '../../logs/settings.ts';
import type { ShellTarget } from '../../terminal/browser-socket.ts';

/** The log viewer's settings at the time it was pinned. */
export interface PinnedView {
  /** The WebSocket path for a standalone container. */
  readonly path?: string;
  /** The tab stays in this project after a switch. */
  readonly project?: string;
  /** A stable key for a selection whose members change dynamically. */
  readonly chosen?: string;
  /** The page that the links of lines open. */
  readonly pageHref?: string;
  readonly isCurrentOnly: boolean;
  readonly first: LogSettings;
}

/** A request to the dock. Every page bundles this module, and the first request loads the dock lazily. */
export type DockRequest =
  | (ShellTarget & {
      readonly kind: 'shell';
      readonly name: string;
      /** The exec session to resume. */
      readonly session?: string;
    })
  | {
      readonly kind: 'logs';
      readonly select: LogsSelect;
      readonly name: string;
      readonly view: PinnedView;
    }
  | { readonly kind: 'toggle' };

/** The sessionStorage key of the dock's tabs. */
export const DOCK_KEY = 'skep.dock';

const pending: DockRequest[] = [];
const listeners = new Set<(request: DockRequest) => void>();
/** Input typed for the most recently requested shell before its terminal mounted. */
let typeAhead = '';

export function sendDockRequest(request: DockRequest): void {
  typeAhead = '';
  pending.push(request);
  listeners.forEach((listener) => {
    listener(request);
  });
}

export function takeDockRequests(): readonly DockRequest[] {
  return pending.splice(0);
}

export function bufferTypeAhead(text: string): void {
  typeAhead += text;
}

export function takeTypeAhead(): string {
  const text = typeAhead;
  typeAhead = '';
  return text;
}

export function onDockRequest(listener: (request: DockRequest) => void): () => void {
  listeners.add(listener);
  return () => {
    listeners.delete(listener);
  };
}
