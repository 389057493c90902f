import type { Scenario } from './scenario.ts';

export const IMAGE_SCENARIOS: readonly Scenario[] = [
  {
    name: 'missing image',
    run: async (session) => {
      await session.observe('inspect', 'GET /images/missing:1/json');
    },
  },
];
