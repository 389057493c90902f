'use client';

import type { ReactNode } from 'react';

import { Empty } from '../../ui/layout/states.tsx';

interface AllowedProps {
  /** What this person cannot do, in a few words. */
  readonly title: string;
  /** Which right that needs, from `useForbidden`; `undefined` when they have it. */
  readonly forbidden: string | undefined;
  readonly children: ReactNode;
}

/** A part of a page, or why this person does not see it. */
export function Allowed({ title, forbidden, children }: AllowedProps) {
  return forbidden === undefined ? children : <Empty title={title}>{forbidden}</Empty>;
}
