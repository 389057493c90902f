'use client';

import type { ReactNode } from 'react';

import { Empty } from '../../ui/layout/states.tsx';

interface AllowedProps {
  /** Title of the permission error. */
  readonly title: string;
  /** Result of `useForbidden`: the message for a missing permission, or undefined. */
  readonly forbidden: string | undefined;
  readonly children: ReactNode;
}

/** Shows its children, or a message if the user lacks the permission. */
export function Allowed({ title, forbidden, children }: AllowedProps) {
  return forbidden === undefined ? children : <Empty title={title}>{forbidden}</Empty>;
}
