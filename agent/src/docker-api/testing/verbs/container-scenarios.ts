import type { Scenario } from './scenario.ts';

export const CONTAINER_SCENARIOS: readonly Scenario[] = [
  {
    name: 'missing container',
    run: async (session) => {
      await session.observe('inspect', 'GET /containers/missing/json');
    },
  },
];
