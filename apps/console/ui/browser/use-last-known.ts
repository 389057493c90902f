'use client';

import { useState } from 'react';

interface LastKnown<T> {
  readonly value: T;
  readonly address: string;
}

/**
 * Returns `current`, or its last value after the object was removed, so that the page stays readable. A different
 * `address` discards the last value, which could belong to another object with the same name.
 */
export function useLastKnown<T>(current: T | undefined, address: string): T | undefined {
  const [last, setLast] = useState<LastKnown<T>>();
  if (current !== undefined && (last?.value !== current || last.address !== address)) {
    setLast({ value: current, address });
  }
  return current ?? (last?.address === address ? last.value : undefined);
}
