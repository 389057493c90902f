'use client';

import { lazy, Suspense, useEffect, useState, type ComponentType } from 'react';

/** Like React's `lazy`, for a component that is a named export. */
export function lazyNamed<P>(load: () => Promise<ComponentType<P>>) {
  return lazy(async () => ({ default: await load() }));
}

interface Preloadable {
  readonly preload: () => void;
}

/**
 * Like `lazyNamed`, for a panel of a page's first view. After `usePreload`, it renders without suspending, which would
 * delay it by at least 300 ms.
 */
export function lazyPanel<P extends object>(
  load: () => Promise<ComponentType<P>>,
): ComponentType<P> & Preloadable {
  let current: ComponentType<P> = lazyNamed(load);
  function Panel(props: P) {
    // A mounted panel keeps its component, and so its state.
    const [Component] = useState(() => current);
    return <Component {...props} />;
  }
  const preload = () => {
    load().then(
      (Loaded) => {
        current = Loaded;
      },
      // A failure is reported when the panel renders.
      () => undefined,
    );
  };
  return Object.assign(Panel, { preload });
}

/** Downloads panels while the page waits for the cluster state. `panels` must keep its identity across renders. */
export function usePreload(panels: readonly Preloadable[]): void {
  useEffect(() => {
    for (const { preload } of panels) {
      preload();
    }
  }, [panels]);
}

/** Loads a dialog when it first opens. It has its own Suspense boundary, so the page stays visible meanwhile. */
export function lazyDialog<P extends object>(load: () => Promise<ComponentType<P>>): ComponentType<P> {
  const Loaded = lazyNamed(load);
  return (props) => (
    <Suspense>
      <Loaded {...props} />
    </Suspense>
  );
}
