import { readFileSync } from 'node:fs';

import { afterAll, beforeAll, describe, test } from 'vitest';
import { parse } from 'yaml';

import { requireBuildx } from '../../engine/testing/buildx.ts';
import { CaseRunner, type BuildResult } from '../testing/build-suite/case-runner.ts';
import { isExclusive, readCaseGroups } from '../testing/build-suite/cases.ts';
import { comparable } from '../testing/build-suite/comparison.ts';
import { SwarmdFixture } from '../testing/swarmd-fixture.ts';

/** The full tier sets SKEP_SOAK=0 and builds every second case, to limit its CPU time. Soak runs and direct runs of this file build all. */
const STRIDE = process.env['SKEP_SOAK'] === '0' ? 2 : 1;

let host: SwarmdFixture;
let runner: CaseRunner;

beforeAll(async () => {
  const buildx = requireBuildx();
  host = await SwarmdFixture.start();
  runner = await CaseRunner.start({ kind: 'skep', socketPath: host.socketPath, pid: host.pid, buildx });
});

afterAll(async () => {
  await runner.stop();
  await host.stop();
});

describe.each(readCaseGroups().map((group) => [group.name, group] as const))(
  '%s',
  (_name, { cases, recordPath }) => {
    const records = parse(readFileSync(recordPath, 'utf8')) as Record<string, readonly BuildResult[]>;

    for (const buildCase of cases.filter((_, index) => index % STRIDE === 0)) {
      test(buildCase.name, { concurrent: !isExclusive(buildCase) }, async ({ expect }) => {
        const recorded = records[buildCase.name] ?? [];
        expect(recorded, "record Docker's results first").toHaveLength(buildCase.builds.length);
        const { results, log } = await runner.run(buildCase);
        if (process.env['SKEP_TEST_LOG'] !== undefined) {
          process.stderr.write(log);
        }
        expect(comparable(buildCase, results)).toEqual(comparable(buildCase, recorded));
      });
    }
  },
);
