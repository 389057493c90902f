'use client';

import { useImperativeHandle, type Ref } from 'react';

interface StandInProps {
  readonly element: HTMLElement;
  readonly ref?: Ref<HTMLElement>;
}

/**
 * Stands for a Radix trigger whose element is on the page already: what is loaded later finds its place by it, and
 * gives the focus back to it.
 */
export function StandIn({ element, ref }: StandInProps) {
  useImperativeHandle(ref, () => element, [element]);
  return null;
}
