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

/** Redirects the stack list of 0.3.0 and earlier to the application list, which supports the same filters. */
export function StacksRedirect(): null {
  useRedirect(routes.overview());
  return null;
}
