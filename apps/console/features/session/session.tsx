'use client';

import {
  createContext,
  useCallback,
  useContext,
  useEffect,
  useLayoutEffect,
  useMemo,
  useRef,
  useState,
  type ReactNode,
} from 'react';

import type { MeView, Permission, ProjectView, ResponseOf } from '@skep/contract';

import { call } from '../../api/call.ts';
import { ApiError, onUnauthenticated, setManagerLost } from '../../api/http.ts';
import { setProjectSelection, useProjectSelection } from '../../api/project.ts';
import { useLive } from '../../live/live.tsx';
import { isLost } from '../../live/stream-client.ts';
import { selectionAt } from '../../navigation/project-selection.ts';
import { ACCESS_CHANGED, rememberedProject, withProjectPermissions } from './project-access.ts';

type Bootstrap = ResponseOf<'getBootstrap'>;

interface Access {
  readonly me: MeView;
  /** The projects in which the user has a role. */
  readonly projects: readonly ProjectView[];
}

/** Authentication state at this manager. `unreachable` means that it does not respond. */
export type SessionState =
  | { readonly kind: 'loading' }
  | { readonly kind: 'setup' }
  | { readonly kind: 'signed-out' }
  | { readonly kind: 'unreachable' }
  | ({ readonly kind: 'signed-in' } & Access);

interface Session extends SessionResult {
  readonly isSignInOpen: boolean;
  readonly signedIn: () => Promise<void>;
  readonly signedOut: () => void;
  /** Reloads the user's projects and permissions. After a failure, the previous ones stay. */
  readonly reloadAccess: () => Promise<void>;
}

const SessionContext = createContext<Session | undefined>(undefined);

let signInWaiters: (() => void)[] = [];

interface SessionResult {
  readonly state: SessionState;
  readonly bootstrap: Bootstrap | undefined;
}

const NO_PROJECTS: readonly ProjectView[] = [];

/** The requests name no project, because the selected one may be gone. */
async function fetchAccess(): Promise<Access> {
  const [me, { items }] = await Promise.all([
    call('getMe', { project: '' }),
    call('listProjects', { project: '' }),
  ]);
  return { me, projects: items };
}

async function fetchSession(): Promise<SessionResult> {
  let bootstrap: Bootstrap | undefined;
  // The requests run concurrently. An error of `fetchAccess` is ignored unless its response is needed.
  const access = fetchAccess();
  access.catch(() => undefined);
  try {
    bootstrap = await call('getBootstrap', { project: '' });
    if (bootstrap.state === 'setup') {
      return { state: { kind: 'setup' }, bootstrap };
    }
    return { state: { kind: 'signed-in', ...(await access) }, bootstrap };
  } catch (error: unknown) {
    const code = error instanceof ApiError ? error.problem.code : 'internal';
    return { state: { kind: code === 'unauthenticated' ? 'signed-out' : 'unreachable' }, bootstrap };
  }
}

/** The first requests run while React starts. */
const firstSession = typeof window === 'undefined' ? undefined : fetchSession();

/** Keeps the projects and permissions current. A 401 from its requests opens the sign-in dialog. */
function useAccessReload(
  isSignedIn: boolean,
  setState: (update: (old: SessionState) => SessionState) => void,
): () => Promise<void> {
  const started = useRef(0);
  const applied = useRef(0);
  const reload = useCallback(async () => {
    const attempt = (started.current += 1);
    const access = await fetchAccess().catch(() => undefined);
    if (access !== undefined && attempt > applied.current) {
      applied.current = attempt;
      const next: SessionState = { kind: 'signed-in', ...access };
      setState((old) =>
        old.kind !== 'signed-in' || JSON.stringify(old) === JSON.stringify(next) ? old : next,
      );
    }
  }, [setState]);
  useEffect(() => {
    const listening = new AbortController();
    for (const event of isSignedIn ? [ACCESS_CHANGED, 'focus'] : []) {
      window.addEventListener(event, () => void reload(), listening);
    }
    return () => listening.abort();
  }, [isSignedIn, reload]);
  return reload;
}

/**
 * Provides the current session. If it expires, a sign-in dialog opens over the page.
 * Rejected requests wait for the new session, so no page state is lost.
 */
export function SessionProvider({ children }: { readonly children: ReactNode }) {
  const { client } = useLive();
  const { selected, isReadOnly } = useProjectSelection();
  const [state, setState] = useState<SessionState>({ kind: 'loading' });
  const [bootstrap, setBootstrap] = useState<Bootstrap>();
  const [isSignInOpen, setSignInOpen] = useState(false);

  const hasSelection = useRef(false);

  const accept = useCallback((result: SessionResult) => {
    setBootstrap(result.bootstrap);
    setState(result.state);
    if (result.state.kind === 'signed-in') {
      // The socket needs the project before `ProjectGate` renders, which then takes over.
      if (!hasSelection.current) {
        hasSelection.current = true;
        const { me, projects } = result.state;
        const names = projects.map(({ name }) => name);
        setProjectSelection(selectionAt(window.location, names, rememberedProject(me.name)));
      }
      setSignInOpen(false);
      const resolve = signInWaiters;
      signInWaiters = [];
      for (const each of resolve) {
        each();
      }
    }
  }, []);
  const refresh = useCallback(async () => {
    accept(await fetchSession());
  }, [accept]);

  useEffect(() => {
    void firstSession?.then(accept);
  }, [accept]);

  const reloadAccess = useAccessReload(state.kind === 'signed-in', setState);

  // A layout effect, so that the socket opens while the browser paints the frame.
  useLayoutEffect(() => {
    if (state.kind !== 'signed-in') {
      return undefined;
    }
    client.start();
    return () => {
      client.stop();
      setManagerLost(false);
    };
  }, [state.kind, client]);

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
      if (isLost(client.connection) && !wasLost) {
        void reloadAccess();
      }
      wasLost = isLost(client.connection);
      setManagerLost(wasLost);
    });
  }, [state.kind, client, reloadAccess]);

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
    setState({ kind: 'signed-out' });
    hasSelection.current = false;
    setProjectSelection();
  }, []);

  const inProject = useMemo(
    () =>
      state.kind === 'signed-in'
        ? { ...state, me: withProjectPermissions(state.me, state.projects, { selected, isReadOnly }) }
        : state,
    [state, selected, isReadOnly],
  );
  const session = useMemo(
    () => ({ state: inProject, bootstrap, isSignInOpen, signedIn: refresh, signedOut, reloadAccess }),
    [inProject, bootstrap, isSignInOpen, refresh, signedOut, reloadAccess],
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

export function useProjects(): readonly ProjectView[] {
  const { state } = useSession();
  return state.kind === 'signed-in' ? state.projects : NO_PROJECTS;
}

/** Returns the user, with the permissions in the selected project. */
export function useMe(): MeView | undefined {
  const { state } = useSession();
  return state.kind === 'signed-in' ? state.me : undefined;
}

/** Whether the user holds a permission. This only adapts the UI; the managers enforce access. */
export function useCan(permission: Permission): boolean {
  return useMe()?.permissions.includes(permission) ?? false;
}
