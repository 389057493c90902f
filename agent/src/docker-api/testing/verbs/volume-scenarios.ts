import type { Scenario } from './scenario.ts';

export const VOLUME_SCENARIOS: readonly Scenario[] = [
  {
    name: 'missing volume',
    run: async (session) => {
      await session.observe('inspect', 'GET /volumes/missing');
    },
  },
];
