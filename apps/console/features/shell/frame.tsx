'use client';

import { usePathname, useRouter } from 'next/navigation';
import { useEffect, useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { useProjectSelection } from '../../api/project.ts';
import { DOCK_KEY, sendDockRequest, onDockRequest } from '../../components/dock/dock-requests.ts';
import { useConnection } from '../../live/live.tsx';
import { isLost } from '../../live/stream-client.ts';
import { PAGE_LIST } from '../../navigation/pages.ts';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyDialog, lazyNamed } from '../../ui/browser/lazy.tsx';
import { setPreferences, usePreferences } from '../../ui/browser/preferences.ts';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { TypeAheadBuffer } from '../dock/type-ahead-buffer.tsx';
import { HealthFeed } from '../health/health-feed.ts';
import { rememberManagers } from '../session/managers.ts';
import { useSession } from '../session/session.tsx';
import { Unreachable } from '../session/unreachable.tsx';
import { UndoBar } from '../undo/undo-bar.tsx';
import { Boot } from './boot.tsx';
import { Header } from './header.tsx';
import { Navigation } from './navigation.tsx';
import { BottomBar } from './phone-bar.tsx';
import { ProjectGate } from './project-gate.tsx';
import { SectionTabs } from './section-tabs.tsx';
import { SystemBars } from './system-bars.tsx';

const Dock = lazyNamed(async () => (await import('../dock/dock.tsx')).Dock);

/** Mounts the dock below the page. It is loaded on the first request. */
function LazyDock() {
  const [isRequested, setRequested] = useState(() => sessionStorage.getItem(DOCK_KEY) !== null);
  const [isForShell, setForShell] = useState(false);
  useEffect(() => {
    const stop = onDockRequest((request) => {
      setRequested(true);
      setForShell(request.kind === 'shell' && request.session === undefined);
    });
    const onKey = (event: KeyboardEvent) => {
      if (event.ctrlKey && event.code === 'Backquote') {
        event.preventDefault();
        sendDockRequest({ kind: 'toggle' });
      }
    };
    // Capture phase, so that the terminal does not receive the key.
    window.addEventListener('keydown', onKey, { capture: true });
    return () => {
      stop();
      window.removeEventListener('keydown', onKey, { capture: true });
    };
  }, []);
  return isRequested ? (
    <LazyBoundary fallback={isForShell ? <TypeAheadBuffer /> : null}>
      <Dock />
    </LazyBoundary>
  ) : null;
}

const SignInDialog = lazyDialog(async () => (await import('../session/sign-in-dialog.tsx')).SignInDialog);

const ShortcutsDialog = lazyDialog(async () => (await import('../me/shortcuts-dialog.tsx')).ShortcutsDialog);

/** Delay that lets the page finish loading first. */
const PRELOAD_DELAY_MS = 2_000;

/**
 * Preloads the menu and tooltip chunks, so that they open immediately, even after an upgrade has replaced the files.
 */
function usePreloadPopups(): void {
  useEffect(() => {
    const timer = setTimeout(() => {
      // A failed preload is reported when the chunk is needed.
      void Promise.all([
        import('../../ui/popups/menu-list.tsx'),
        import('../../ui/popups/tooltip-content.tsx'),
      ]).catch(() => undefined);
    }, PRELOAD_DELAY_MS);
    return () => {
      clearTimeout(timer);
    };
  }, []);
}

/** Layout of all pages that need a session. It redirects users who are not signed in. */
export function Frame({ children }: { readonly children: ReactNode }) {
  const { state, isSignInOpen } = useSession();
  const router = useRouter();
  const pathname = usePathname();
  const t = useTranslations('shell');
  const connection = useConnection();
  const { managers } = connection;
  const { navigation } = usePreferences();
  const { scope } = useProjectSelection();
  const [isShowingKeys, setShowingKeys] = useState(false);
  usePreloadPopups();

  useEffect(() => {
    if (state.kind === 'signed-out') {
      const next = `${pathname}${window.location.search}`;
      router.replace(routes.login(next === '/' ? {} : { next }));
    }
    if (state.kind === 'setup') {
      router.replace(routes.setup());
    }
  }, [state.kind, pathname, router]);

  useEffect(() => {
    rememberManagers(managers);
  }, [managers]);

  useShortcuts({
    ...Object.fromEntries(
      PAGE_LIST.flatMap(({ shortcut, path }) =>
        shortcut === undefined ? [] : [[shortcut, () => router.push(path)]],
      ),
    ),
    '[': () => setPreferences({ navigation: navigation === 'rail' ? 'wide' : 'rail' }),
    '?': () => setShowingKeys(true),
  });

  if (state.kind === 'unreachable') {
    return <Unreachable />;
  }
  if (state.kind !== 'signed-in') {
    return <Boot />;
  }
  return (
    <div className="flex h-dvh flex-col overflow-hidden sm:flex-row" data-navigation={navigation}>
      <a
        href="#content"
        className="sr-only z-50 rounded-sm bg-accent px-3 py-2 text-on-accent focus:not-sr-only focus:absolute focus:top-2 focus:left-2"
      >
        {t('skip')}
      </a>
      <HealthFeed key={`health ${scope}`} />
      <Navigation />
      <div className="flex min-h-0 min-w-0 flex-1 flex-col">
        <Header />
        <SystemBars />
        <SectionTabs />
        <main
          id="content"
          tabIndex={-1}
          data-stale={isLost(connection) || undefined}
          className="relative min-h-0 flex-1 overflow-x-hidden overflow-y-auto scroll-pt-10 pb-8 outline-none data-stale:saturate-[0.7]"
        >
          <ProjectGate>{children}</ProjectGate>
        </main>
        <UndoBar />
        <LazyDock />
      </div>
      <BottomBar key={`bar ${scope}`} />
      {isSignInOpen ? <SignInDialog /> : null}
      {isShowingKeys ? <ShortcutsDialog onClose={() => setShowingKeys(false)} /> : null}
    </div>
  );
}
