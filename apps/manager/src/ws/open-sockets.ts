import { Inject, Injectable, type OnApplicationShutdown } from '@nestjs/common';
import { SOCKET_CLOSE } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { processTimers } from '@skep/io/timers';
import { SwarmError, every, type Clock } from '@skep/kernel';
import type { Kind, Subscription } from '@skep/store';
import type { Logger } from 'pino';
import type { WebSocket } from 'ws';

import { admit, type Admission } from '../access/admit.ts';
import { authorize, inProject } from '../access/authorization.ts';
import type { Principal } from '../access/principal.ts';
import type { ScopeRequest } from '../access/request-scope.ts';
import { CLOCK, UNFILTERED_CONTROL_PLANE, LOGGER } from '../core/tokens.ts';
import { drain } from '../core/watch.ts';
import { toSwarmError } from '../request/problem.filter.ts';
import { accessKeyOf } from './stream-keys.ts';

/** Maximum number of sockets per manager. The last ones are reserved, so that administrators can always connect. */
export const SOCKETS_MAX = 1000;
const RESERVED_FOR_ADMINS = 100;
export const SOCKETS_PER_USER_MAX = 100;

/** Sessions and tokens also expire without a log entry. */
const CLOCK_CHECK_MS = 1000;
/** A client that does not complete the closing handshake is terminated after this time. */
const CLOSE_TIMEOUT_MS = 1000;

/** The kinds of objects that permissions depend on. */
const AUTH_KINDS: ReadonlySet<Kind> = new Set(['user', 'session', 'apiToken', 'cluster', 'project']);

export interface OpenSocket extends Admission {
  readonly socket: WebSocket;
  readonly scopeRequest: ScopeRequest;
  /** Builds the last frame, which reports why the socket is closed. */
  readonly closingFrame: (error: SwarmError) => unknown;
  /** Stops the work that runs for the socket. Called once, when either side closes it. */
  readonly release: () => void;
}

/** Tracks this manager's open sockets, and closes those whose principal has lost access. */
@Injectable()
export class OpenSockets implements OnApplicationShutdown {
  readonly #sockets = new Set<OpenSocket>();
  readonly #accessKeys = new WeakMap<OpenSocket, string>();
  #subscription: Subscription | undefined;
  #stopTimer: (() => void) | undefined;

  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  start(): void {
    this.#subscription = this.controlPlane.watch({
      onReady: () => {
        // Deferred, so that it does not run while the entry is being applied.
        setImmediate(() => {
          this.#readChanges();
        });
      },
    });
    this.#stopTimer = every(processTimers, CLOCK_CHECK_MS, () => {
      this.#check({ hasStateChanged: false });
    });
  }

  onApplicationShutdown(): void {
    this.#stopTimer?.();
    this.#subscription?.close();
    this.#subscription = undefined;
  }

  /** @throws SwarmError `resource_exhausted` if a socket limit is reached. */
  assertCapacity(principal: Principal): void {
    const own = [...this.#sockets].filter(
      (open) => userKeyOf(open.principal) === userKeyOf(principal),
    ).length;
    const reason = socketLimitReason(principal, { all: this.#sockets.size, own });
    if (reason !== undefined) {
      throw new SwarmError('resource_exhausted', reason);
    }
  }

  add(open: OpenSocket): void {
    this.#sockets.add(open);
    this.#accessKeys.set(
      open,
      this.controlPlane.view((tx) => accessKeyOf(tx, open)),
    );
    open.socket.on('close', () => {
      this.#release(open);
    });
  }

  #release(open: OpenSocket): void {
    if (this.#sockets.delete(open)) {
      open.release();
    }
  }

  #readChanges(): void {
    let hasChanged = false;
    for (const result of drain(this.#subscription)) {
      hasChanged ||=
        result.type === 'resync' ||
        result.entries.some(({ events }) => events.some(({ kind }) => AUTH_KINDS.has(kind)));
    }
    if (hasChanged) {
      this.#check({ hasStateChanged: true });
    }
  }

  #check({ hasStateChanged }: { readonly hasStateChanged: boolean }): void {
    const nowMs = this.clock.nowMs();
    for (const open of this.#sockets) {
      const error = this.#accessError(open, nowMs, hasStateChanged);
      if (error !== undefined) {
        this.logger.info(
          { actor: open.principal.id, reason: error.message },
          'closed a WebSocket: permission denied',
        );
        closeWithError(open, error);
        this.#release(open);
      }
    }
  }

  #accessError(open: OpenSocket, nowMs: number, hasStateChanged: boolean): SwarmError | undefined {
    const { principal, scope, scopeRequest } = open;
    const { access } = scopeRequest;
    try {
      return this.controlPlane.view((tx) => {
        const { role } = authorize(tx, principal, { access, nowMs });
        if (!hasStateChanged) {
          return undefined;
        }
        // The content of a `signed-in` socket depends on the role.
        const hasChanged =
          access === 'signed-in'
            ? accessKeyOf(tx, admit(tx, principal, scopeRequest, nowMs)) !== this.#accessKeys.get(open)
            : scope.visibility === undefined && role !== 'admin';
        if (hasChanged) {
          return new SwarmError('permission_denied', 'the role has changed; reconnect');
        }
        const projects = scopeRequest.scope === 'project' ? (scope.visibility?.projects ?? []) : [];
        [...projects].forEach((project) => authorize(tx, inProject(principal, project), { access, nowMs }));
        return undefined;
      });
    } catch (error: unknown) {
      const denial = toSwarmError(error);
      // The selected project no longer exists for the principal.
      return denial.code === 'not_found' ? new SwarmError('permission_denied', denial.message) : denial;
    }
  }
}

/** Returns why another socket would exceed a limit, or undefined if it would not. */
export function socketLimitReason(
  principal: Pick<Principal, 'kind' | 'role'>,
  count: { readonly all: number; readonly own: number },
): string | undefined {
  if (principal.kind !== 'local' && count.own >= SOCKETS_PER_USER_MAX) {
    return `you have ${String(count.own)} shells, log streams and console tabs open on this manager; close some first`;
  }
  const max = principal.role === 'admin' ? SOCKETS_MAX : SOCKETS_MAX - RESERVED_FOR_ADMINS;
  return count.all >= max
    ? `this manager already serves ${String(count.all)} WebSocket connections; try another manager`
    : undefined;
}

/**
 * Returns the key for per-user limits. All sessions and tokens of a user share it, and a token without an owner has its
 * own.
 */
export function userKeyOf({ userId, tokenId, id }: Principal): string {
  return userId ?? tokenId ?? id;
}

/** Sends the reason and closes the socket. Further messages from the client are ignored. */
export function closeWithError(
  { socket, closingFrame }: Pick<OpenSocket, 'socket' | 'closingFrame'>,
  error: SwarmError,
): void {
  socket.removeAllListeners('message');
  if (socket.readyState === socket.OPEN) {
    socket.send(JSON.stringify(closingFrame(error)));
  }
  closeOrTerminate(socket, CLOSINGS[error.code] ?? { code: 1011, reason: 'internal error' });
}

const CLOSINGS: Readonly<Partial<Record<SwarmError['code'], { code: number; reason: string }>>> = {
  unauthenticated: { code: SOCKET_CLOSE.signedOut, reason: 'the session has ended or changed' },
  not_found: { code: SOCKET_CLOSE.forbidden, reason: 'the project does not exist' },
  permission_denied: { code: SOCKET_CLOSE.forbidden, reason: 'the role no longer has this permission' },
  resource_exhausted: { code: SOCKET_CLOSE.full, reason: 'too many sockets are open' },
};

/** Closes a socket, and terminates it if the client does not respond. */
function closeOrTerminate(
  socket: WebSocket,
  { code, reason }: { readonly code: number; readonly reason: string },
): void {
  socket.close(code, reason);
  const timer = setTimeout(() => {
    socket.terminate();
  }, CLOSE_TIMEOUT_MS);
  socket.once('close', () => {
    clearTimeout(timer);
  });
}

/** Timeout for a client's first frame. */
const FIRST_FRAME_MS = 10_000;

/** Closes a socket whose client sends nothing. Returns the function to call on the first frame. */
export function awaitFirstFrame(socket: WebSocket, reason: string): () => void {
  const timer = setTimeout(() => {
    closeOrTerminate(socket, { code: 1002, reason });
  }, FIRST_FRAME_MS);
  const stop = (): void => {
    clearTimeout(timer);
  };
  socket.once('close', stop);
  return stop;
}
