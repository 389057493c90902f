import { recordServiceDeployment } from '@skep/controlplane/deployments';
import { rollbackTarget, type Task } from '@skep/model';
import { latestUpgrade } from '@skep/orchestrator/admin/upgrades/upgrade';
import { pauseRollout, resumeRollout } from '@skep/orchestrator/features/rollouts/rollout';
import {
  removeService,
  rollbackService,
  scaleService,
  updateService,
} from '@skep/orchestrator/features/services/service';
import { startStack, stopStack } from '@skep/orchestrator/features/stacks/stack-stop';
import type { AppliedEntry, ReadTx, WriteTx } from '@skep/store';

import { AnytimeAtMostOneRuns } from '../checkers/anytime-at-most-one-runs.ts';
import { AnytimeReleaseIsMonitored } from '../checkers/anytime-release-is-monitored.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Command } from '../swarm/requests.ts';
import type { SimContainer } from '../swarm/sim-engine.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import { send, setAvailability, temporarily, type Steps } from '../swarm/user-steps.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { ReleaseChecker, hasPassedMonitor, isUpdating } from './release-checker.ts';
import { plantedLoopTx } from './release-plants.ts';
import {
  MONITOR_MS,
  deploy,
  drawApp,
  drawGoodRelease,
  drawRelease,
  migrationOf,
  tagOf,
  type App,
  type Release,
} from './release-specs.ts';

const NAMES = ['Mail', 'Forum', 'Wiki'];
/** How many checks in a row must find all replicas. They span more than a monitor period and a restart. */
const STABLE_CHECKS = 8;

/** Users deploy good and bad releases, and roll back, pause, resume, scale, drain, stop and start in between. */
export class ReleasesExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #nodeIds: readonly string[];
  readonly #checkers: readonly ReleaseChecker[];
  readonly #monitors = NAMES.map((name) => new AnytimeReleaseIsMonitored(name, MONITOR_MS));
  readonly #recordsDeployments: boolean;
  /** The applications whose first revision has served. Nothing is promised before that. */
  readonly #established = new Set<ReleaseChecker>();
  readonly #atMostOne: AnytimeAtMostOneRuns;
  readonly #endings: readonly Steps[];
  #faultsEndedMs: number | undefined;
  #isUpgrading = false;

  constructor(context: ExtensionContext, { isProbed = false, recordsDeployments = false } = {}) {
    const apps = NAMES.map((name) => drawApp(name, isProbed, context.random));
    this.#context = context;
    this.#recordsDeployments = recordsDeployments;
    this.#nodeIds = context.world.hosts.map(({ nodeId }) => nodeId);
    this.#checkers = apps.map((app) => new ReleaseChecker(app, this.#nodeIds));
    this.#atMostOne = new AnytimeAtMostOneRuns(
      apps.flatMap(({ name, kind }) => (kind === 'atMostOnce' || kind === 'volume' ? name : [])),
    );
    this.#endings = this.#checkers.map((checker) => this.#finish(checker));
  }

  start(): void {
    const { world, random } = this.#context;
    for (const { app } of this.#checkers) {
      const release = drawGoodRelease(random);
      const create: Command = (tx) => tx.get('service', app.name) ?? deploy(tx, app, release);
      world.queue.after(1_000, () => world.requests.retryUntilAcknowledged(create, () => undefined));
    }
  }

  nextCommand(): Command {
    const { random } = this.#context;
    const checker = random.pick(this.#checkers);
    const release = drawRelease(random, this.#nodeIds);
    const command: Command = random.chance(0.45)
      ? (tx) => this.#release(tx, checker.app, release)
      : this.#drawOperation(checker);
    return (tx) => {
      if (
        tx
          .tasksByService(checker.app.name)
          .some((task) => hasPassedMonitor(task, tx.nowMs) && this.#hasRun(task))
      ) {
        this.#established.add(checker);
      }
      return this.#established.has(checker) && command(tx);
    };
  }

  /** Whether the container of a task has been healthy for the monitor period, and still runs. */
  #hasRun({ id }: Task): boolean {
    const { hosts, queue } = this.#context.world;
    return hosts
      .flatMap(({ agent }) => agent.engine.running)
      .some(
        ({ taskId, healthySinceMs = Infinity }) =>
          taskId === id && queue.nowMs - healthySinceMs >= MONITOR_MS,
      );
  }

  #release(tx: WriteTx, app: App, release: Release): void {
    const before = tx.get('service', app.name);
    deploy(tx, app, release);
    const after = tx.get('service', app.name);
    if (this.#recordsDeployments && before !== undefined && after !== undefined) {
      const actor = { name: 'user', from: 'sim', via: 'system' } as const;
      const id = `${app.name}-${String(tx.logIndex)}`;
      recordServiceDeployment(tx, { before, after }, { id, trigger: 'manual', actor });
    }
  }

  #drawOperation({ app, live }: ReleaseChecker): Command {
    const { random } = this.#context;
    const service = app.name;
    const replicas = app.kind === 'replicated' ? 1 + random.nextInt(4) : 1;
    const spec = random.pick([undefined, ...live]);
    const node = random.pick(this.#nodeIds);
    return random.pick<Command>([
      (tx) => rollbackService(tx, { service }),
      (tx) => rollbackService(tx, { service, to: 'previous' }),
      (tx) => spec && updateService(tx, { service, spec, origin: 'rollback' }),
      (tx) => rollbackService(tx, { service: migrationOf(app) }),
      (tx) => pauseRollout(tx, { service, by: 'user' }),
      (tx) => resumeRollout(tx, { service, by: 'user' }),
      (tx) => scaleService(tx, { service, replicas }),
      (tx) => scaleService(tx, { service, replicas }),
      temporarily(this.#context, setAvailability(node, 'drain'), setAvailability(node, 'active')),
      temporarily(
        this.#context,
        (tx) => stopStack(tx, service, 'user'),
        (tx) => startStack(tx, service),
      ),
      (tx) => this.#pushImages(tx),
      (tx) => this.#pushImages(tx),
    ]);
  }

  #pushImages(tx: ReadTx): void {
    for (const { spec } of NAMES.flatMap((name) => tx.get('service', name) ?? [])) {
      this.#context.world.hosts.forEach(({ agent }) =>
        agent.engine.pushedImages.add(spec.task.container.image),
      );
    }
  }

  loopTx(tx: WriteTx): WriteTx {
    this.#monitors.forEach((monitor) => monitor.onPass(tx));
    return plantedLoopTx(this.#context.plant, tx);
  }

  onContainer(_host: number, container: SimContainer): void {
    this.#atMostOne.onContainer(container);
    [...this.#checkers, ...this.#monitors].forEach((checker) => checker.onContainer(container));
  }

  onApplied(tx: ReadTx, { events }: AppliedEntry): void {
    this.#isUpgrading = (latestUpgrade(tx)?.state ?? 'done') !== 'done';
    const { nowMs } = this.#context.world.queue;
    [...this.#monitors, ...this.#checkers].forEach((checker) => checker.onApplied(tx, events, nowMs));
  }

  problem(): Problem | undefined {
    const { leader, queue } = this.#context.world;
    const faultFreeMs = queue.nowMs - (this.#faultsEndedMs ??= queue.nowMs);
    this.#checkers.forEach((checker) => checker.checkDeadline(leader?.clock.nowMs() ?? 0, faultFreeMs));
    return this.#endings.map((steps) => steps.next().value).find((problem) => problem !== undefined);
  }

  /** Leaves the last release as it is until the application is stable, also after one more event. Then a good release must go live. */
  *#finish(checker: ReleaseChecker): Steps {
    const { app } = checker;
    yield* send(this.#context.world, (tx) => startStack(tx, app.name));
    if (this.#established.has(checker)) {
      yield* this.#untilStable(checker);
      yield* this.#disturb(checker);
      yield* this.#untilStable(checker);
    }
    // An upgrade restarts agents, which can use up a short deadline.
    while (this.#isUpgrading) {
      yield { property: 'eventually_upgradeCompletes', text: 'the upgrade has not completed' };
    }
    const release = drawGoodRelease(this.#context.random);
    let tag = 0;
    yield* send(this.#context.world, (tx) => {
      tag = tx.logIndex;
      this.#release(tx, app, release);
    });
    while (!checker.isLive || tagOf(checker.service?.spec.task.container.image ?? '') !== tag) {
      // A release waits for an earlier `pre_start` step. Without a short deadline, the user kills one that hangs.
      if (app.deadlineMs === undefined) {
        this.#kill(app.name, ({ image, labels }) => 'skep.one-off' in labels && image.startsWith('good:'));
      }
      const text = `${app.name}: ${checker.service?.updateStatus?.message ?? 'no update'}`;
      yield { property: 'eventually_goodReleaseGoesLive', text };
    }
    // The common convergence check expects that every service keeps running.
    yield* send(
      this.#context.world,
      (tx) => tx.byName('service', migrationOf(app)) && removeService(tx, migrationOf(app)),
    );
  }

  *#untilStable(checker: ReleaseChecker): Steps {
    const { hosts } = this.#context.world;
    let last: Problem = { property: 'eventually_servicesConverge', text: 'a node has no session' };
    for (let stable = 0; stable < STABLE_CHECKS;) {
      const problem = outcomeProblem(checker) ?? checker.replicaProblem();
      stable = problem === undefined && hosts.every(({ agent }) => agent.isConnected) ? stable + 1 : 0;
      last = problem ?? last;
      yield last;
    }
  }

  /** Makes the application start new tasks. */
  *#disturb({ app: { name, kind } }: ReleaseChecker): Steps {
    const event = this.#context.random.pick([
      'crash',
      'stop',
      'rollback',
      kind === 'replicated' ? 'scale' : 'stop',
    ]);
    if (event === 'crash') {
      this.#kill(name, () => true);
    } else if (event === 'stop') {
      yield* send(this.#context.world, (tx) => stopStack(tx, name, 'user'));
      yield* send(this.#context.world, (tx) => startStack(tx, name));
    } else if (event === 'scale') {
      yield* send(this.#context.world, (tx) => scaleService(tx, { service: name, replicas: 5 }));
    } else {
      yield* send(this.#context.world, (tx) => {
        const service = tx.get('service', name);
        return service && rollbackTarget(service) && rollbackService(tx, { service: name });
      });
    }
  }

  #kill(service: string, matches: (container: SimContainer) => boolean): void {
    for (const { engine } of this.#context.world.hosts.map(({ agent }) => agent)) {
      engine.running
        .filter((each) => each.labels['com.docker.swarm.service.name'] === service && matches(each))
        .forEach((container) => engine.oomKill([container]));
    }
  }

  get figures(): Record<string, number> {
    const totals: Record<string, number> = {};
    for (const [name, count] of this.#checkers.flatMap(({ figures }) => Object.entries(figures))) {
      totals[name] = (totals[name] ?? 0) + count;
    }
    return totals;
  }
}

function outcomeProblem({ app, service }: ReleaseChecker): Problem | undefined {
  return app.deadlineMs !== undefined && service !== undefined && isUpdating(service)
    ? { property: 'eventually_updateHasOutcome', text: `${app.name} is still being updated` }
    : undefined;
}
