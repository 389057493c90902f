'use client';

import { lazy, Suspense, type ComponentType } from 'react';

/** Like React's `lazy`, for a component that is a named export. */
export function lazyNamed<P>(load: () => Promise<ComponentType<P>>) {
  return lazy(async () => ({ default: await load() }));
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
