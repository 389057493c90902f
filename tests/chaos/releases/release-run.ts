import { expect, vi } from 'vitest';

import { runningContainers, taskIds, type TaskContainer } from '../../integration/cluster-view.ts';
import type { LabFixture } from '../../integration/lab-fixture.ts';
import type { OrderTraffic } from '../order-traffic.ts';
import { perform } from '../perform.ts';
import type { Step } from '../plan.ts';
import { Shop } from '../shop.ts';
import type { Snapshot } from '../verdict.ts';
import type { BadRelease } from './bad-releases.ts';
import { VERSION_LABEL, type Release } from './compose-file.ts';
import { DjangoShop, type Outcome } from './django-shop.ts';
import type { Operation, ReleaseStep } from './plan.ts';

const SETTLE = { timeout: 90_000, interval: 500 };
const RELEASE: Step = { kind: 'release', hosts: [] };
const BROKEN_RELEASE: Step = { kind: 'broken-release', hosts: [] };

interface StepResult {
  /** The step of the chaos test whose budget applies. */
  readonly budget: Step;
  readonly violations: readonly string[];
}

/** Performs the steps of the release test, and tracks the version that must serve. */
export class ReleaseRun {
  readonly #fixture: LabFixture;
  readonly #django: DjangoShop;
  readonly #shop: Shop;
  /** The good versions. The last one serves. */
  readonly #good: string[] = [];
  #count = 0;
  #replicas = 2;
  #hasFailedRevision = false;

  constructor(fixture: LabFixture) {
    this.#fixture = fixture;
    this.#django = new DjangoShop(fixture);
    this.#shop = new Shop(fixture);
  }

  async start(): Promise<void> {
    await this.#django.buildImages();
    await this.#release({ pattern: 'pre_start', failureAction: 'pause' });
  }

  async perform(step: ReleaseStep): Promise<StepResult> {
    if (step.kind === 'bad-release') {
      const outcome = await this.#deploy(step.release);
      this.#hasFailedRevision ||= outcome.deployment?.revision !== undefined;
      return {
        budget: step.release.servesFirst === true ? RELEASE : BROKEN_RELEASE,
        violations: reportProblems(step.release, outcome),
      };
    }
    const { kind, release } = step;
    const budget = await (kind === 'release'
      ? this.#release(release)
      : kind === 'rollback'
        ? this.#rollBack()
        : this.#disturb(kind));
    return { budget, violations: [] };
  }

  /** Waits until the good version has all its replicas and serves alone. Tasks of a failed release may still be retried. */
  async settledSnapshot(traffic: OrderTraffic): Promise<Snapshot> {
    const { lab } = this.#fixture;
    const web = await vi.waitFor(async () => {
      const containers = await this.#goodContainers();
      expect(containers, 'containers of the good version').toHaveLength(this.#replicas);
      expect(traffic.problems().join('; ')).toBe('');
      expect(await lab.readyNodes(), 'ready nodes').toBe(lab.hosts.length);
      const versions =
        'select distinct version from (select version from orders order by id desc limit 10) recent';
      expect(await this.#shop.query(versions), 'the versions that serve').toBe(this.#good.at(-1));
      return containers;
    }, SETTLE);
    // First, so that every acknowledged order is older than the query.
    const results = traffic.takeResults();
    return {
      results,
      storedOrders: await this.#shop.storedOrders(),
      containers: [...web, await this.#shop.container('shop_db')],
      // Retries of a failed release create tasks at any time.
      tasks: this.#hasFailedRevision ? [] : await taskIds(lab),
    };
  }

  #goodContainers(): Promise<TaskContainer[]> {
    return runningContainers(this.#fixture.lab.hosts, `${VERSION_LABEL}=${this.#good.at(-1) ?? ''}`);
  }

  #deploy(release: Release): Promise<Outcome> {
    this.#count += 1;
    return this.#django.deploy(release, String(this.#count), this.#replicas);
  }

  async #release(release: Release): Promise<Step> {
    const column = `added_${String(this.#count)}`;
    this.#django.migrations.push(`migrations.AddField("Order", "${column}", models.TextField(null=True))`);
    assertLive(await this.#deploy(release));
    // It fails unless the migration has run.
    await this.#shop.query(`select count(${column}) from orders`);
    this.#good.push(String(this.#count));
    this.#hasFailedRevision = false;
    return RELEASE;
  }

  /** After a failed release, the version that serves is restored, so no container may stop. */
  async #rollBack(): Promise<Step> {
    const before = this.#replicas;
    assertLive(await this.#django.rollBack());
    this.#replicas = Number(
      await this.#fixture.dockerOk(
        'h1',
        'service inspect shop_web --format',
        '{{.Spec.Mode.Replicated.Replicas}}',
      ),
    );
    if (this.#hasFailedRevision) {
      this.#hasFailedRevision = false;
      return before === this.#replicas
        ? BROKEN_RELEASE
        : { kind: 'scale', hosts: [], replicas: this.#replicas };
    }
    this.#good.pop();
    return RELEASE;
  }

  /** Targets a task of the good version, if possible not on the database's host. */
  async #disturb(kind: Exclude<Operation, 'release' | 'rollback'>): Promise<Step> {
    const containers = await this.#goodContainers();
    const target = containers.find(({ host }) => host !== 'h1');
    if (kind === 'scale') {
      this.#replicas = this.#replicas === 2 ? 3 : 2;
    }
    const host = kind === 'transfer-leadership' ? await this.#fixture.leader('h1') : (target?.host ?? 'h2');
    const step: Step = { kind, hosts: [host], seconds: 10, service: 'shop_web', replicas: this.#replicas };
    // Another container of the service may belong to the failed release.
    await (kind === 'kill-container' && target !== undefined
      ? this.#fixture.dockerOk(host, 'kill', target.id)
      : perform(step, this.#fixture, this.#shop));
    return step;
  }
}

function assertLive({ exitCode, stdout, stderr, deployment }: Outcome): void {
  expect([exitCode, deployment?.state], `${stdout}${stderr}`).toEqual([0, 'live']);
}

/** Checks that the exit code, the output and the deployment record all report a bad release. */
function reportProblems(
  { reason }: BadRelease,
  { exitCode, hasTimedOut, stdout, stderr, deployment }: Outcome,
): string[] {
  const state = deployment?.state ?? 'failed';
  const problems = [
    ...(exitCode === 0 ? ['the deploy exited with 0'] : []),
    ...(hasTimedOut ? ['the deploy waited until its timeout'] : []),
    ...(['failed', 'rolledBack'].includes(state) ? [] : [`the deployment is ${state}`]),
    ...(deployment === undefined && stdout.includes('update service')
      ? ['the deployment has no record']
      : []),
    ...(reason.test(deployment?.failure?.message ?? stderr)
      ? []
      : [`the reason does not match ${String(reason)}`]),
  ];
  return problems.length === 0
    ? []
    : [`${problems.join(', ')}: ${deployment?.failure?.message ?? stderr.slice(-600)}`];
}
