import { useMemo } from 'react';

import { useIsLoaded, useLive } from './live.tsx';
import { nodeName } from './rows.ts';

export const OBJECT_ID = /\b[\da-z]{25}\b/g;

/** Returns a function that replaces the IDs in a text with the names of their objects. */
export function useNames(): (text: string) => string {
  const { store } = useLive();
  const loaded = useIsLoaded() ? store : undefined;
  return useMemo(() => {
    const nameOf = (id: string) => {
      const node = loaded?.get('nodes', id);
      const rows = (['services', 'networks', 'secrets', 'configs'] as const).map((topic) =>
        loaded?.get(topic, id),
      );
      return node === undefined ? (rows.find((row) => row !== undefined)?.spec.name ?? id) : nodeName(node);
    };
    return (text) => text.replaceAll(OBJECT_ID, nameOf);
  }, [loaded]);
}
