'use client';

const OVERLAYS_ID = 'overlays';

/**
 * The portal container for menus and tooltips. It is inside a landmark, so that screen readers find them in a named
 * region.
 */
export function Overlays() {
  return <div id={OVERLAYS_ID} />;
}

/** Returns the {@link Overlays} element. Pages without one render into the body. */
export function overlaysElement(): HTMLElement | null {
  return typeof document === 'undefined' ? null : document.getElementById(OVERLAYS_ID);
}
