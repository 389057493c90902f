'use client';

import { useMemo, type ReactNode } from 'react';

import { valueText } from '../../edit/changes/value-text.ts';
import { useLive } from '../../live/live.tsx';
import { useNames } from '../../live/use-names.ts';
import { ClusterContext } from '../../ui/controls/problem-scope.tsx';

/** Gives the error messages inside it the names of the cluster's objects and the units of its fields. */
export function ClusterMessages({ children }: { readonly children: ReactNode }) {
  const { client } = useLive();
  const withNames = useNames();
  const value = useMemo(
    () => ({ withNames, withUnit: valueText, hasQuorum: () => client.connection.quorum }),
    [withNames, client],
  );
  return <ClusterContext value={value}>{children}</ClusterContext>;
}
