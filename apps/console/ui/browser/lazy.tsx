'use client';

import {
  lazy,
  Suspense,
  useEffect,
  useLayoutEffect,
  useState,
  useSyncExternalStore,
  type ComponentType,
  type SuspenseProps,
} from 'react';

import { loadChunk } from './reachable.ts';

let finishedLoads = 0;
const boundaries = new Set<() => void>();
const getFinishedLoads = () => finishedLoads;

function subscribe(rerender: () => void): () => void {
  boundaries.add(rerender);
  return () => {
    boundaries.delete(rerender);
  };
}

function onLoadFinished(): void {
  finishedLoads += 1;
  boundaries.forEach((rerender) => {
    rerender();
  });
}

/** Like React's `lazy`, for a component that is a named export. Render it inside a `LazyBoundary`. */
export function lazyNamed<P>(load: () => Promise<ComponentType<P>>) {
  return lazy(() => {
    const loading = loadChunk(load).then((Loaded) => ({ default: Loaded }));
    // The boundaries render in a later microtask, when React has the result too.
    loading.then(onLoadFinished, onLoadFinished);
    return loading;
  });
}

/**
 * A Suspense boundary that renders its content as soon as it has loaded. React alone retries only when it has no other
 * work, so a stream of log lines or cluster changes could keep a dialog closed indefinitely.
 */
export function LazyBoundary({ fallback, children }: Pick<SuspenseProps, 'fallback' | 'children'>) {
  const [, retry] = useState(getFinishedLoads);
  const waiting = (
    <>
      {fallback}
      <LoadListener onLoad={retry} />
    </>
  );
  return <Suspense fallback={waiting}>{children}</Suspense>;
}

/** Part of the fallback, so that a load renders only the boundaries that are waiting. */
function LoadListener({ onLoad }: { readonly onLoad: (count: number) => void }) {
  const count = useSyncExternalStore(subscribe, getFinishedLoads, getFinishedLoads);
  // An update from a layout effect is urgent.
  useLayoutEffect(() => {
    onLoad(count);
  }, [count, onLoad]);
  return null;
}

interface Preloadable {
  readonly preload: () => void;
}

/** Like `lazyNamed`, for a panel of a page's first view. After `usePreload`, it renders in one pass with the page. */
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

/** Loads a dialog when it first opens. It has its own boundary, so the page stays visible meanwhile. */
export function lazyDialog<P extends object>(load: () => Promise<ComponentType<P>>): ComponentType<P> {
  const Loaded = lazyNamed(load);
  return (props) => (
    <LazyBoundary>
      <Loaded {...props} />
    </LazyBoundary>
  );
}
