'use client';

import { Suspense, lazy, useEffect, useState } from 'react';

import { DOCK_KEY, askDock, onDockRequest } from '../../components/dock/dock-door.ts';
import { EarlyShell } from '../dock/early-shell.tsx';

const Dock = lazy(() => import('../dock/dock.tsx').then((module) => ({ default: module.Dock })));

/** The place of the dock below every page. It loads with the first thing that is put there. */
export function DockPlace() {
  const [isWanted, setWanted] = useState(() => sessionStorage.getItem(DOCK_KEY) !== null);
  const [isForShell, setForShell] = useState(false);
  useEffect(() => {
    const stop = onDockRequest((request) => {
      setWanted(true);
      setForShell(request.kind === 'shell' && request.session === undefined);
    });
    const onKey = (event: KeyboardEvent) => {
      if (event.ctrlKey && event.code === 'Backquote') {
        event.preventDefault();
        askDock({ kind: 'toggle' });
      }
    };
    // Before the terminal, which would type it.
    window.addEventListener('keydown', onKey, { capture: true });
    return () => {
      stop();
      window.removeEventListener('keydown', onKey, { capture: true });
    };
  }, []);
  return isWanted ? (
    <Suspense fallback={isForShell ? <EarlyShell /> : null}>
      <Dock />
    </Suspense>
  ) : null;
}
