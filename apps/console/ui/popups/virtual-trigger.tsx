'use client';

import { useImperativeHandle, type Ref } from 'react';

interface VirtualTriggerProps {
  readonly element: HTMLElement;
  readonly ref?: Ref<HTMLElement>;
}

/**
 * Acts as the Radix trigger for an element that is already rendered, so that a lazily loaded popup can anchor to it and
 * return the focus to it.
 */
export function VirtualTrigger({ element, ref }: VirtualTriggerProps) {
  useImperativeHandle(ref, () => element, [element]);
  return null;
}
