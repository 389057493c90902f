'use client';

import { useRouter } from 'next/navigation';
import { createContext, useCallback, useContext, type ReactNode } from 'react';

const NavigateContext = createContext<((href: string) => void) | undefined>(undefined);

export function NavigateProvider({ children }: { readonly children: ReactNode }) {
  const router = useRouter();
  const navigate = useCallback((href: string) => router.push(href), [router]);
  return <NavigateContext value={navigate}>{children}</NavigateContext>;
}

/**
 * Returns a function that opens a page. Rows use it instead of `useRouter`, which rerenders its component on every URL
 * change, and so on every keystroke in a filter.
 */
export function useNavigate(): (href: string) => void {
  const navigate = useContext(NavigateContext);
  if (navigate === undefined) {
    throw new Error('useNavigate needs a NavigateProvider above it');
  }
  return navigate;
}
