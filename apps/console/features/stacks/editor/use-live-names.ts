'use client';

import { useMemo } from 'react';

import type { LiveNames } from '../../../edit/yaml/live-names.ts';
import { useRows } from '../../../live/live.tsx';
import { splitImage } from '../../../live/rows.ts';

const IMAGES_MAX = 200;
const sorted = (names: readonly string[]): readonly string[] => [...new Set(names)].sort();

/** Returns the cluster's current object names for the editor's autocompletion. */
export function useLiveNames(): LiveNames {
  const [services, nodes, networks] = [useRows('services'), useRows('nodes'), useRows('networks')];
  const [secrets, configs] = [useRows('secrets'), useRows('configs')];
  return useMemo(
    () => ({
      images: sorted(services.map(({ spec }) => splitImage(spec.task.container.image).name)).slice(
        0,
        IMAGES_MAX,
      ),
      networks: sorted(networks.map(({ spec }) => spec.name)),
      secrets: sorted(secrets.map(({ spec }) => spec.name)),
      configs: sorted(configs.map(({ spec }) => spec.name)),
      constraints: sorted(
        nodes.flatMap(({ spec }) =>
          Object.entries(spec.labels ?? {}).map(([key, value]) => `node.labels.${key} == ${value}`),
        ),
      ),
    }),
    [services, nodes, networks, secrets, configs],
  );
}
