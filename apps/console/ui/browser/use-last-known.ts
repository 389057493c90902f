'use client';

import { useState } from 'react';

interface Known<T> {
  readonly thing: T;
  readonly address: string;
}

/**
 * What a page is about, also when it is gone since: people read on, and are told so. Only until the address names another
 * thing, whose namesake it may be.
 */
export function useLastKnown<T>(found: T | undefined, address: string): T | undefined {
  const [last, setLast] = useState<Known<T>>();
  if (found !== undefined && (last?.thing !== found || last.address !== address)) {
    setLast({ thing: found, address });
  }
  return found ?? (last?.address === address ? last.thing : undefined);
}
