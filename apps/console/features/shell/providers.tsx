'use client';

import { useEffect, useMemo, type ReactNode } from 'react';

import { DEFAULT_PROJECT } from '@skep/model/project-names';

import { socketUrl } from '../../api/http.ts';
import { useProjectSelection } from '../../api/project.ts';
import { ClusterMessages } from '../../components/cluster/cluster-messages.tsx';
import { Localised } from '../../i18n/provider.tsx';
import { setClockSkew } from '../../live/clock.ts';
import { INDEXES, LiveProvider, type Live } from '../../live/live.tsx';
import { LiveStore } from '../../live/store.ts';
import { StreamClient, type Socket, type SocketHandlers } from '../../live/stream-client.ts';
import { useClickCapture } from '../../ui/browser/click-capture.ts';
import { NavigateProvider } from '../../ui/browser/navigate.tsx';
import { applyPreferences, preferences, resolveLocale } from '../../ui/browser/preferences.ts';
import { isFilterFocused } from '../../ui/keyboard/filter-focus.ts';
import { ACCESS_CHANGED } from '../session/project-access.ts';
import { SessionProvider } from '../session/session.tsx';
import { Boot } from './boot.tsx';

/** WebSocket close code for an expired session. It equals the one in `SOCKET_CLOSE` of the contract. */
const SIGNED_OUT = 4401;
/** Close code for a changed role or a removed project. */
const FORBIDDEN = 4403;
const HIDDEN_COMMIT_MS = 1_000;
const FILTERING_COMMIT_MS = 400;
const IDLE_AFTER_MS = 5 * 60_000;

/**
 * Commits once per frame, or once per second in a hidden tab, which gets no animation frames. Commits are also less
 * frequent while a filter has the focus, because each one restarts the rendering of its results.
 */
function scheduleCommit(commit: () => void): void {
  if (document.hidden) {
    setTimeout(commit, HIDDEN_COMMIT_MS);
  } else if (isFilterFocused()) {
    setTimeout(commit, FILTERING_COMMIT_MS);
  } else {
    requestAnimationFrame(commit);
  }
}

/** Opens a WebSocket whose handlers are not called after a local close. */
function openSocket(scope: string, subprotocol: string, handlers: SocketHandlers): Socket {
  const socket = new WebSocket(socketUrl('/stream', scope === DEFAULT_PROJECT ? '' : scope), subprotocol);
  let isDropped = false;
  socket.addEventListener('open', () => {
    if (!isDropped) {
      handlers.onOpen();
    }
  });
  socket.addEventListener('message', (event: MessageEvent<unknown>) => {
    if (!isDropped && typeof event.data === 'string') {
      handlers.onText(event.data);
    }
  });
  socket.addEventListener('close', ({ code }) => {
    if (!isDropped) {
      isDropped = true;
      if (code === SIGNED_OUT || code === FORBIDDEN) {
        window.dispatchEvent(new Event(ACCESS_CHANGED));
      }
      handlers.onClose();
    }
  });
  return {
    send: (text) => {
      if (socket.readyState === WebSocket.OPEN) {
        socket.send(text);
      }
    },
    close: () => {
      isDropped = true;
      socket.close();
    },
  };
}

function createLive(scope: string): Live {
  const store = new LiveStore({ indexes: INDEXES, schedule: scheduleCommit });
  const client = new StreamClient({
    store,
    build: process.env['CONSOLE_BUILD'] ?? 'dev',
    locale: () => resolveLocale(preferences().locale, navigator.languages),
    environment: {
      connect: (subprotocol, handlers) => openSocket(scope, subprotocol, handlers),
      now: () => Date.now(),
      random: () => Math.random(),
      setTimer: (run, delayMs) => window.setTimeout(run, delayMs),
      clearTimer: (timer) => {
        window.clearTimeout(timer);
      },
    },
  });
  return { store, client };
}

/**
 * Reconnects when the tab is visible or online again, and idles the stream in a hidden tab to reduce the managers'
 * load.
 */
function useTabVisibility({ client }: Live): void {
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const onVisibility = () => {
      clearTimeout(timer);
      if (document.hidden) {
        timer = setTimeout(() => {
          client.setIdle(true);
        }, IDLE_AFTER_MS);
      } else {
        client.setIdle(false);
      }
    };
    const onOnline = () => {
      client.wake();
    };
    document.addEventListener('visibilitychange', onVisibility);
    window.addEventListener('online', onOnline);
    return () => {
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', onVisibility);
      window.removeEventListener('online', onOnline);
    };
  }, [client]);
}

/** Provides the session and the locale of the tab, and the live store and the socket of the selected project. */
export function Providers({ children }: { readonly children: ReactNode }) {
  const { scope } = useProjectSelection();
  const live = useMemo(() => createLive(scope), [scope]);
  useTabVisibility(live);
  useClickCapture();
  useEffect(() => {
    applyPreferences();
    return live.client.subscribe(() => {
      setClockSkew(live.client.connection.skewMs);
    });
  }, [live]);
  return (
    <LiveProvider live={live}>
      <ClusterMessages>
        {/* In this order, the session and the socket do not wait for the translations. */}
        <SessionProvider>
          <Localised fallback={<Boot />}>
            <NavigateProvider>{children}</NavigateProvider>
          </Localised>
        </SessionProvider>
      </ClusterMessages>
    </LiveProvider>
  );
}
