import { Suspense, type ReactNode } from 'react';

import { Boot } from '../../features/shell/boot.tsx';
import { Frame } from '../../features/shell/frame.tsx';
import { LazyBoundary } from '../../ui/browser/lazy.tsx';

export default function ConsoleLayout({ children }: { readonly children: ReactNode }) {
  return (
    <Suspense fallback={<Boot />}>
      <Frame>
        <LazyBoundary>{children}</LazyBoundary>
      </Frame>
    </Suspense>
  );
}
