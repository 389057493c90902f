import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';

import { errorMessage } from '@skep/kernel';

import { runningContainers, taskIds, waitSettled } from '../integration/cluster-view.ts';
import { LabFixture } from '../integration/lab-fixture.ts';
import { OrderTraffic } from './order-traffic.ts';
import { perform, resolveHosts } from './perform.ts';
import { HOSTS, MANAGERS, describeStep, parseSettings, planSteps } from './plan.ts';
import { STEP_HEADER, formatGrowth, formatVerdict, type UsageSample } from './report.ts';
import { Shop } from './shop.ts';
import { sampleUsage } from './usage.ts';
import { judge, type Snapshot } from './verdict.ts';

/** Runs a real application under traffic, with random operations and faults. See docs/internals/chaos.md. */
const SEED = BigInt(process.env['SKEP_SEED'] ?? Date.now() % 1_000_000);
const { seconds, kinds } = parseSettings(process.env);

const fixture = new LabFixture({ hosts: HOSTS.length, managers: MANAGERS.length });
const shop = new Shop(fixture);
vi.setConfig({ testTimeout: (seconds + 900) * 1000, hookTimeout: 900_000 });

function print(lines: readonly string[]): void {
  process.stdout.write(`${lines.join('\n')}\n`);
}

async function settledSnapshot(traffic: OrderTraffic): Promise<Snapshot> {
  const { lab } = fixture;
  await waitSettled(lab, () => traffic.problems());
  // First, so that every acknowledged order is older than the query.
  const results = traffic.takeResults();
  return {
    results,
    storedOrders: await shop.storedOrders(),
    containers: await runningContainers(lab.hosts),
    tasks: await taskIds(lab),
  };
}

async function usageAfter(step: number): Promise<UsageSample[]> {
  return (await Promise.all(fixture.lab.hosts.map((host) => sampleUsage(host, step)))).flat();
}

beforeAll(async () => {
  await shop.buildImages();
  await shop.release();
});

test(`no step loses a row, causes a needless restart or breaks a budget (SKEP_SEED=${String(SEED)})`, async () => {
  const traffic = new OrderTraffic(fixture.lab);
  onTestFinished(() => traffic.stop());
  let before = await settledSnapshot(traffic);
  const usage = await usageAfter(0);
  const violations: string[] = [];
  const deadlineMs = Date.now() + seconds * 1000;
  let number = 0;
  print([`chaos: SKEP_SEED=${String(SEED)}, ${String(seconds)} s`, STEP_HEADER]);
  for (const planned of planSteps(SEED, kinds)) {
    number += 1;
    const step = await resolveHosts(planned, fixture, shop);
    const started = new Date();
    const title = `${String(number)}. ${started.toISOString().slice(11, 19)} ${describeStep(step)}`;
    try {
      await perform(step, fixture, shop);
      const after = await settledSnapshot(traffic);
      const verdict = judge(step, before, after);
      print(formatVerdict(title, started.getTime(), verdict));
      violations.push(...verdict.violations.map((violation) => `${title}: ${violation}`));
      usage.push(...(await usageAfter(number)));
      before = after;
    } catch (error) {
      // Later steps cannot be judged without a healthy start.
      violations.push(`${title}: ${errorMessage(error)}`);
      break;
    }
    if (Date.now() >= deadlineMs) {
      break;
    }
  }
  print(['', ...formatGrowth(usage)]);
  if (violations.length > 0) {
    print([(await fixture.docker('h1', 'stack ps shop')).stdout]);
  }
  expect(violations, violations.join('\n')).toHaveLength(0);
});
