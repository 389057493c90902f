'use client';

import { useState } from 'react';

interface Known<T> {
  readonly thing: T;
  readonly address: string;
}

/**
 * Returns `current`, or its last value after the object was removed, so that the page stays readable. A different
 * `address` discards the last value, which could belong to another object with the same name.
 */
export function useLastKnown<T>(found: T | undefined, address: string): T | undefined {
  const [last, setLast] = useState<Known<T>>();
  if (found !== undefined && (last?.thing !== found || last.address !== address)) {
    setLast({ thing: found, address });
  }
  return found ?? (last?.address === address ? last.thing : undefined);
}
