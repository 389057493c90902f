import { expect, test } from 'vitest';

import { LANGUAGES } from '@skep/reasons/languages';

import { checkAutoscalers } from './autoscale.ts';

const base = {
  id: 'a',
  name: 'web',
  replicas: 4,
  min: 1,
  max: 4,
  metrics: [],
  recommended: 7,
  silentNodes: ['h2'],
};
const check = (...states: string[]) =>
  checkAutoscalers(
    states.map((state) => ({ ...base, state })),
    { texts: LANGUAGES.en, time: String },
  );

test('reports nothing without autoscaling, and counts the services without problems', () => {
  expect(check()).toEqual([]);
  expect(check('stable', 'measuring')).toEqual([
    { isOk: true, text: 'autoscaling: 2 configured, no problems found' },
  ]);
});

test('fails for missing metrics, and hints at the maximum', () => {
  expect(check('stable', 'metricsMissing', 'atMaximum')).toEqual([
    { isOk: false, text: expect.stringContaining('metrics are missing from h2') },
    {
      isOk: true,
      isHint: true,
      text: expect.stringMatching(/\(4\), but its usage calls for 7\.[^]*--max COUNT web/),
    },
  ]);
});
