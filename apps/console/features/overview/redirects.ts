'use client';

import { useRouter, useSearchParams } from 'next/navigation';
import { useEffect } from 'react';

import { routes } from '../../navigation/routes.ts';

/** Replaces the address of an earlier release with that of another page, and keeps its query. */
export function useRedirect(path: string | undefined): void {
  const router = useRouter();
  const query = useSearchParams().toString();
  useEffect(() => {
    if (path !== undefined) {
      router.replace(query === '' ? path : `${path}?${query}`);
    }
  }, [path, query, router]);
}

/** The list of applications has the stacks, with the filters of their own list up to 0.3.0. */
export function StacksRedirect(): null {
  useRedirect(routes.overview());
  return null;
}
