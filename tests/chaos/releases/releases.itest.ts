import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';

import { errorMessage } from '@skep/kernel';

import { LabFixture } from '../../integration/lab-fixture.ts';
import { OrderTraffic } from '../order-traffic.ts';
import { MANAGERS, parseStepNames } from '../plan.ts';
import { STEP_HEADER, formatVerdict } from '../report.ts';
import { judge } from '../verdict.ts';
import { STEP_NAMES, planReleases } from './plan.ts';
import { ReleaseRun } from './release-run.ts';

/** Deploys bad releases of a real application under traffic. See docs/internals/chaos.md. */
const SEED = BigInt(process.env['SKEP_SEED'] ?? Date.now() % 1_000_000);
const steps = planReleases(SEED, parseStepNames(process.env, 'SKEP_TEST_RELEASE_STEPS', STEP_NAMES));

const fixture = new LabFixture({ hosts: MANAGERS.length, managers: MANAGERS.length });
const run = new ReleaseRun(fixture);
vi.setConfig({ testTimeout: (steps.length + 1) * 180_000, hookTimeout: 900_000 });

function print(lines: readonly string[]): void {
  process.stdout.write(`${lines.join('\n')}\n`);
}

beforeAll(() => run.start());

test(`every bad release is reported as failed and costs no request (SKEP_SEED=${String(SEED)})`, async () => {
  const traffic = new OrderTraffic(fixture.lab);
  onTestFinished(() => traffic.stop());
  let before = await run.settledSnapshot(traffic);
  const violations: string[] = [];
  print([`releases: SKEP_SEED=${String(SEED)}, ${String(steps.length)} steps`, STEP_HEADER]);
  for (const [index, step] of steps.entries()) {
    const started = new Date();
    const title = `${String(index + 1)}. ${started.toISOString().slice(11, 19)} ${step.name}`;
    const subject = `${title} (${step.release.pattern}, ${step.release.failureAction})`;
    try {
      const result = await run.perform(step);
      const after = await run.settledSnapshot(traffic);
      const verdict = judge(result.budget, before, after);
      // The budget of a drain allows for a move of the database, which stays in place here.
      const drainProblems = step.kind === 'drain' && verdict.failures.length > 0 ? ['requests failed'] : [];
      const found = [...result.violations, ...verdict.violations, ...drainProblems];
      print(formatVerdict(title, started.getTime(), { ...verdict, violations: found }));
      violations.push(...found.map((violation) => `${subject}: ${violation}`));
      before = after;
    } catch (error) {
      // Later steps cannot be judged without a healthy start.
      violations.push(`${subject}: ${errorMessage(error)}`);
      print([(await fixture.swarm('h1', 'stack ps shop')).stdout]);
      break;
    }
  }
  expect(violations, violations.join('\n')).toHaveLength(0);
});
