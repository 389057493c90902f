import { isUpdateUnfinished, rollbackTarget, type Service, type ServiceSpec } from '@skep/model';
import { Violation } from '@skep/orchestrator/checkers';
import {
  createService,
  removeService,
  restartService,
  scaleService,
} from '@skep/orchestrator/features/services/service';
import type { ReadTx, WriteTx } from '@skep/store';

import type { Command } from '../swarm/requests.ts';
import type { ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

const PROJECT = 'team';
const SERVICES = ['a', 'b', 'c'].map((name) => `${PROJECT}--${name}`);

const specOf = (name: string, replicas: number): ServiceSpec => ({
  name,
  task: { container: { image: 'good:1' } },
  mode: { type: 'replicated', replicas },
});

const replicasOf = (spec: ServiceSpec | undefined): number =>
  spec?.mode.type === 'replicated' ? spec.mode.replicas : 0;

const sumOver = (tx: ReadTx, amountOf: (service: Service) => number): number =>
  SERVICES.flatMap((name) => tx.byName('service', name) ?? []).reduce((sum, each) => sum + amountOf(each), 0);

/** A release that is unfinished or has not served keeps the share of the revision that a rollback would restore. */
function heldReplicas(service: Service): number {
  const held = isUpdateUnfinished(service) ? rollbackTarget(service) : service.lastGood;
  return Math.max(replicasOf(service.spec), replicasOf(held?.spec));
}

/** Users of a project compete for its quota, and an administrator raises and lowers it. */
class QuotasExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly figures = { admitted: 0, atLimit: 0 };
  #replicas = 0;
  #held = 0;
  #count = 0;

  constructor(context: ExtensionContext) {
    this.#context = context;
  }

  setUp(tx: WriteTx): void {
    tx.create('project', { id: PROJECT, name: PROJECT, quota: { tasks: 4 } });
  }

  nextCommand(): Command {
    const { random, world } = this.#context;
    if (random.chance(0.2)) {
      const quota = { tasks: random.pick([2, 4, 6]) };
      return (tx) => tx.patch('project', PROJECT, { quota });
    }
    // The other requests are in flight together with the first.
    const [first = '', ...others] = SERVICES;
    others.forEach((service) => world.guard(world.requests.command(this.#change(service))));
    return this.#change(first);
  }

  #change(service: string): Command {
    const { random, plant } = this.#context;
    const replicas = random.nextInt(4);
    const change = random.pick<Command>([
      (tx) => scaleService(tx, { service, replicas }),
      (tx) => scaleService(tx, { service, replicas }),
      (tx) => restartService(tx, { service }),
      (tx) => removeService(tx, service),
    ]);
    const newId = (): string => `limited${String((this.#count += 1))}`;
    return (tx) => {
      if (plant === 'skipQuotaFence') {
        // Planted bug: admission does not write the counter on which concurrent changes conflict.
        const patch = tx.patch.bind(tx);
        tx.patch = (kind, id, fields, options) => patch(kind, id, kind === 'project' ? {} : fields, options);
      }
      return tx.byName('service', service) === undefined
        ? createService(tx, specOf(service, replicas), { newId })
        : change(tx);
    };
  }

  onApplied(tx: ReadTx): void {
    const [before, held, after] = [this.#replicas, this.#held, sumOver(tx, ({ spec }) => replicasOf(spec))];
    const { tasks: limit = Infinity } = tx.get('project', PROJECT)?.quota ?? {};
    this.#replicas = after;
    this.#held = sumOver(tx, heldReplicas);
    if (after > Math.max(held, limit)) {
      const text = `a change raised the replicas from ${String(before)} to ${String(after)}, above the limit ${String(limit)}`;
      throw new Violation('anytime_quotaIsNotExceeded', text);
    }
    this.figures.admitted += Number(after > before);
    this.figures.atLimit += Number(after > before && after === limit);
  }
}

export const QUOTA_EXTENSIONS: Extensions = { quotas: (context) => new QuotasExtension(context) };
