import type { Scenario } from './scenario.ts';

export const NETWORK_SCENARIOS: readonly Scenario[] = [
  {
    name: 'missing network',
    run: async (session) => {
      await session.observe('inspect', 'GET /networks/missing');
    },
  },
];
