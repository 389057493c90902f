'use client';

import { createContext, useCallback, useContext, useEffect, useMemo, useState, type ReactNode } from 'react';

import type { MeView, Permission, ResponseOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { ApiError, onUnauthenticated } from '../../api/http.ts';
import { useLive } from '../../live/live.tsx';

type Bootstrap = ResponseOf<'getBootstrap'>;

/** Authentication state at this manager. `unreachable` means that it does not respond. */
export type SessionState =
  | { readonly kind: 'loading' }
  | { readonly kind: 'setup' }
  | { readonly kind: 'signed-out' }
  | { readonly kind: 'unreachable' }
  | { readonly kind: 'signed-in'; readonly me: MeView };

interface Session extends SessionResult {
  readonly isSignInOpen: boolean;
  readonly signedIn: () => Promise<void>;
  readonly signedOut: () => void;
}

const SessionContext = createContext<Session | undefined>(undefined);

let signInWaiters: (() => void)[] = [];

interface SessionResult {
  readonly state: SessionState;
  readonly bootstrap: Bootstrap | undefined;
}

async function fetchSession(): Promise<SessionResult> {
  let bootstrap: Bootstrap | undefined;
  // Both requests run concurrently. An error of `getMe` is ignored unless its response is needed.
  const me = call('getMe');
  me.catch(() => undefined);
  try {
    bootstrap = await call('getBootstrap');
    if (bootstrap.state === 'setup') {
      return { state: { kind: 'setup' }, bootstrap };
    }
    return { state: { kind: 'signed-in', me: await me }, bootstrap };
  } catch (error: unknown) {
    const code = error instanceof ApiError ? error.problem.code : 'internal';
    return { state: { kind: code === 'unauthenticated' ? 'signed-out' : 'unreachable' }, bootstrap };
  }
}

/**
 * Provides the current session. If it expires, a sign-in dialog opens over the page.
 * Rejected requests wait for the new session, so no page state is lost.
 */
export function SessionProvider({ children }: { readonly children: ReactNode }) {
  const { client } = useLive();
  const [state, setState] = useState<SessionState>({ kind: 'loading' });
  const [bootstrap, setBootstrap] = useState<Bootstrap>();
  const [isSignInOpen, setSignInOpen] = useState(false);

  const accept = useCallback(
    (result: SessionResult) => {
      setBootstrap(result.bootstrap);
      setState(result.state);
      if (result.state.kind === 'signed-in') {
        setSignInOpen(false);
        const resolve = signInWaiters;
        signInWaiters = [];
        for (const each of resolve) {
          each();
        }
        client.start();
      }
    },
    [client],
  );
  const refresh = useCallback(async () => {
    accept(await fetchSession());
  }, [accept]);

  useEffect(() => {
    void fetchSession().then(accept);
  }, [accept]);

  useEffect(() => {
    if (state.kind !== 'signed-in') {
      onUnauthenticated(undefined);
      return undefined;
    }
    onUnauthenticated(
      () =>
        new Promise((resolve) => {
          signInWaiters.push(resolve);
          setSignInOpen(true);
        }),
    );
    let wasLost = false;
    return client.subscribe(() => {
      // A socket rejected for a missing session looks like any other disconnect. A 401 from this request opens the
      // dialog.
      const isLost = client.connection.freshness === 'reconnecting';
      if (isLost && !wasLost) {
        void call('getMe').catch(() => undefined);
      }
      wasLost = isLost;
    });
  }, [state.kind, client]);

  useEffect(() => {
    if (state.kind !== 'unreachable') {
      return undefined;
    }
    const timer = setInterval(() => void refresh(), 3_000);
    return () => {
      clearInterval(timer);
    };
  }, [state.kind, refresh]);

  const signedOut = useCallback(() => {
    client.stop();
    setState({ kind: 'signed-out' });
  }, [client]);

  const session = useMemo(
    () => ({ state, bootstrap, isSignInOpen, signedIn: refresh, signedOut }),
    [state, bootstrap, isSignInOpen, refresh, signedOut],
  );
  return <SessionContext value={session}>{children}</SessionContext>;
}

export function useSession(): Session {
  const session = useContext(SessionContext);
  if (session === undefined) {
    throw new Error('useSession needs a SessionProvider above it');
  }
  return session;
}

export function useMe(): MeView | undefined {
  const { state } = useSession();
  return state.kind === 'signed-in' ? state.me : undefined;
}

/** Whether the user holds a permission. This only adapts the UI; the managers enforce access. */
export function useCan(permission: Permission): boolean {
  return useMe()?.permissions.includes(permission) ?? false;
}
