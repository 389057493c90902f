'use client';

import { useCallback, useState, type ReactNode } from 'react';

import { lazyDialog } from '../browser/lazy.tsx';
import type { ConfirmRemovalProps } from './confirm-removal.tsx';

const ConfirmRemoval = lazyDialog(async () => (await import('./confirm-removal.tsx')).ConfirmRemoval);

interface Confirmation<A extends readonly unknown[]> {
  readonly open: (...args: A) => void;
  /** The open dialog, for the caller to render. */
  readonly dialog: ReactNode;
}

/** Manages a `ConfirmRemoval` dialog, whose code loads on first use. `describe` receives the arguments of `open`. */
export function useConfirmation<A extends readonly unknown[]>(
  describe: (...args: A) => Omit<ConfirmRemovalProps, 'onClose'>,
): Confirmation<A> {
  const [opened, setOpened] = useState<A>();
  return {
    open: useCallback((...args: A) => setOpened(args), []),
    dialog:
      opened === undefined ? null : (
        <ConfirmRemoval {...describe(...opened)} onClose={() => setOpened(undefined)} />
      ),
  };
}
