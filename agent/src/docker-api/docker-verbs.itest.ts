import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { SwarmdFixture } from './testing/swarmd-fixture.ts';
import { AREAS } from './testing/verbs/areas.ts';
import { readRecord, runScenario } from './testing/verbs/scenario.ts';

let swarmd: SwarmdFixture;

beforeAll(async () => {
  swarmd = await SwarmdFixture.start();
});

afterAll(async () => {
  await swarmd.stop();
});

describe.each(Object.entries(AREAS))('%s verbs match dockerd:', (area, scenarios) => {
  const recorded = readRecord(area).scenarios;

  it('every scenario is recorded', () => {
    expect(Object.keys(recorded)).toEqual(scenarios.map(({ name }) => name));
  });

  it.each(scenarios.map((scenario) => [scenario.name, scenario] as const))('%s', async (name, scenario) => {
    const expected = { ...recorded[name] };
    for (const { labels, skep } of scenario.differences ?? []) {
      for (const label of labels) {
        expect(Object.keys(expected)).toContain(label);
        expect({ [label]: skep }, 'a listed difference must differ').not.toEqual({
          [label]: expected[label],
        });
        expected[label] = skep;
      }
    }
    expect(await runScenario(swarmd.socketPath, scenario)).toEqual(expected);
  });
});
