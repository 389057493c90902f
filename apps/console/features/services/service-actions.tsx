'use client';

import { createContext, lazy, Suspense, useCallback, useContext, useState, type ReactNode } from 'react';

import type { ServiceRow } from '../../live/rows.ts';
import type { ServiceAction } from './service-dialogs.tsx';

const ServiceDialog = lazy(() =>
  import('./service-dialogs.tsx').then((module) => ({ default: module.ServiceDialog })),
);

interface OpenDialog {
  readonly verb: ServiceAction;
  readonly service: ServiceRow;
}

const OpenDialogContext = createContext<(verb: ServiceAction, service: ServiceRow) => void>(() => undefined);

/** Returns the function that opens an action's dialog. The list, the detail page and the shortcuts share it. */
export function useServiceDialog(): (verb: ServiceAction, service: ServiceRow) => void {
  return useContext(OpenDialogContext);
}

export function ServiceActions({ children }: { readonly children: ReactNode }) {
  const [dialog, setDialog] = useState<OpenDialog>();
  const openDialog = useCallback(
    (verb: ServiceAction, service: ServiceRow) => setDialog({ verb, service }),
    [],
  );
  return (
    <OpenDialogContext value={openDialog}>
      {children}
      {dialog === undefined ? null : (
        <Suspense>
          <ServiceDialog
            {...dialog}
            onClose={() => {
              setDialog(undefined);
            }}
          />
        </Suspense>
      )}
    </OpenDialogContext>
  );
}
