import { newObjectId, type Prng } from '@skep/kernel';
import {
  CONCURRENT_WRITES_LABEL,
  DATA_DIRECTORIES_LABEL,
  isTransferActive,
  volumeIdOf,
  type UpdateConfig,
  type Volume,
} from '@skep/model';
import { updateNode } from '@skep/orchestrator/admin/nodes/node';
import { setBackupPlan } from '@skep/orchestrator/features/backups/backup';
import {
  createService,
  removeService,
  restartService,
  scaleService,
  updateService,
} from '@skep/orchestrator/features/services/service';
import { restoreVolume } from '@skep/orchestrator/features/volumes/volume-restore';
import {
  cancelTransfer,
  moveNodeVolumes,
  moveVolume,
} from '@skep/orchestrator/features/volumes/volume-transfer';
import type { WriteTx } from '@skep/store';

import type { BackupCopy } from '../checkers/anytime-backups-restore.ts';
import type { Plant } from '../core/plants.ts';
import type { Command } from '../swarm/requests.ts';

/** Its replicas mount one name, and each keeps its own copy. Its size is fixed, so that a slot always means one copy. */
export const POOL = 'pool';

export const DIRECTORY = '/srv/app/data';

/** `app` and `sidecar` share a volume, and `app` has a data directory that must move with it. */
const SERVICES = [
  { name: 'db', volumes: ['db-data'], replicas: [0, 1, 1] },
  { name: 'app', volumes: [DIRECTORY, 'shared'], replicas: [0, 1, 1] },
  { name: 'sidecar', volumes: ['shared'], replicas: [0, 1, 1] },
  { name: 'shard', volumes: ['shard-{{.Task.Slot}}'], replicas: [0, 1, 2, 3] },
  { name: POOL, volumes: ['pool-data'], replicas: [2] },
] as const;
type Template = (typeof SERVICES)[number];

const IMAGES = ['good:1', 'good:2', 'good:3', 'slow:1', 'crash:1', 'absent:1'];

/** Generates user commands for services with volumes. No command discards data on purpose. */
export class StorageWorkload {
  readonly env: { readonly newId: () => string };
  readonly #random: Prng;
  readonly #nodeIds: readonly string[];
  readonly #plant: Plant | undefined;

  constructor(random: Prng, nodeIds: readonly string[], plant: Plant | undefined) {
    const ids = random.fork('ids');
    this.env = {
      newId: () => newObjectId((count) => Uint8Array.from({ length: count }, () => ids.nextInt(256))),
    };
    this.#random = random;
    this.#nodeIds = nodeIds;
    this.#plant = plant;
  }

  next(backedUp: readonly BackupCopy[]): Command {
    const template = this.#random.pick(SERVICES);
    const service = template.name;
    const replicas = this.#random.pick<number>(template.replicas);
    const weighted: readonly (readonly [number, () => Command])[] = [
      [6, () => this.#create(template, replicas)],
      [3, () => this.#update(service)],
      [2, () => (tx) => scaleService(tx, { service, replicas })],
      [1, () => (tx) => restartService(tx, { service })],
      [1, () => (tx) => removeService(tx, service)],
      [2, () => this.#availability()],
      [6, () => this.#move()],
      [1, () => this.#moveAll()],
      [1, () => this.#cancel()],
      [2, () => this.#schedule()],
      [1, () => this.#restore(backedUp)],
    ];
    return this.#random.pick(
      weighted.flatMap(([weight, draw]) => Array.from({ length: weight }, () => draw)),
    )();
  }

  /** Does what `swarm why` recommends for the waits that only a user can end. */
  readonly remedy: Command = (tx) => {
    for (const { id, spec } of tx.list('node').filter((node) => node.spec.availability !== 'active')) {
      updateNode(tx, { node: id, spec: { ...spec, availability: 'active' } });
    }
    const split = tx
      .list('task')
      .find(({ status }) => status.state === 'pending' && status.reason?.code === 'sched.volumeSplit');
    const { other = '', otherNode = '', node = '' } = split?.status.reason?.params ?? {};
    if (split !== undefined) {
      this.#startMove(tx, { name: other, nodeId: otherNode }, node);
    }
  };

  #create({ name, volumes }: Template, replicas: number): Command {
    const mounts = volumes.map((source, at) => ({
      type: source === DIRECTORY ? ('bind' as const) : ('volume' as const),
      source,
      target: `/data${String(at)}`,
    }));
    const spec = {
      name,
      // Planted bug: start-first stays in effect for a service that cannot share its files.
      labels: {
        [CONCURRENT_WRITES_LABEL]: String(this.#plant === 'allowConcurrentWrites'),
        ...(name === 'app' && { [DATA_DIRECTORIES_LABEL]: DIRECTORY }),
      },
      mode: { type: 'replicated', replicas } as const,
      update: this.#policy(),
      rollback: this.#policy(),
      task: {
        container: { image: 'good:1', mounts },
        restart: { delayNs: this.#random.pick([3e8, 1e9, 5e9]) },
      },
    };
    return (tx) => createService(tx, spec, this.env);
  }

  #policy(): UpdateConfig {
    return {
      parallelism: this.#random.pick([0, 1, 2]),
      monitorNs: this.#random.pick([0, 1e9]),
      failureAction: this.#random.pick(['pause', 'continue', 'rollback']),
      order: this.#random.pick(['start-first', 'stop-first']),
    };
  }

  #update(service: string): Command {
    const image = this.#random.pick(IMAGES);
    return (tx) => {
      const spec = tx.byName('service', service)?.spec;
      return (
        spec &&
        updateService(tx, {
          service,
          spec: { ...spec, task: { ...spec.task, container: { ...spec.task.container, image } } },
        })
      );
    };
  }

  #availability(): Command {
    const node = this.#random.pick(this.#nodeIds);
    const availability = this.#random.pick(['active', 'active', 'active', 'pause', 'drain'] as const);
    return (tx) => {
      const spec = tx.get('node', node)?.spec;
      return spec && updateNode(tx, { node, spec: { ...spec, availability } });
    };
  }

  #move(): Command {
    const share = this.#random.nextFloat();
    const to = this.#random.pick(this.#nodeIds);
    return (tx) => {
      const copy = pickAt(
        tx.list('volume').filter(({ stale }) => stale === undefined),
        share,
      );
      if (copy !== undefined) {
        this.#startMove(tx, copy, to);
      }
    };
  }

  /** Overwrites the target only where its copy is stale. */
  #startMove(tx: WriteTx, { name, nodeId }: Pick<Volume, 'name' | 'nodeId'>, to: string): void {
    const target = tx.get('volume', volumeIdOf(to, name));
    // The directory and `shared` move together, and either can have left a stale copy.
    const replace = name === 'pool-data' ? target?.stale !== undefined : true;
    moveVolume(tx, { volume: name, from: nodeId, to, replace }, this.env);
  }

  #moveAll(): Command {
    const input = { node: this.#random.pick(this.#nodeIds), drain: this.#random.chance(0.5) };
    return (tx) => moveNodeVolumes(tx, input, this.env);
  }

  #schedule(): Command {
    const plan = {
      place: { type: 'folder', path: '/mnt/backups' },
      timing: { type: 'interval', everyMs: 300_000 },
      keep: { last: this.#random.pick([1, 1, 2]) },
      passphrase: 'a simulated passphrase',
      volumes: 'all',
    } as const;
    return (tx) => setBackupPlan(tx, plan, this.env);
  }

  /** Restores under another name, because an in-place restore intentionally discards the writes since the backup. */
  #restore(backedUp: readonly BackupCopy[]): Command {
    const copies = [...backedUp];
    const copy = pickAt(copies, this.#random.nextFloat());
    const target = { toNode: this.#random.pick(this.#nodeIds), toVolume: 'restored', replace: true };
    return (tx) =>
      copy &&
      restoreVolume(
        tx,
        { ...target, copies, volume: copy.name, node: copy.node, backup: copy.backup },
        this.env,
      );
  }

  #cancel(): Command {
    const share = this.#random.nextFloat();
    return (tx) => {
      const transfer = pickAt(tx.list('volumeTransfer').filter(isTransferActive), share);
      return transfer && cancelTransfer(tx, transfer.id);
    };
  }
}

/** A command can be planned more than once, so it draws before it sees the store. */
export function pickAt<T>(items: readonly T[], share: number): T | undefined {
  return items[Math.floor(share * items.length)];
}
