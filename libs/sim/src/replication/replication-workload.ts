import { newObjectId, type Prng } from '@skep/kernel';
import { isTransferActive, type ServiceSpec, type Volume } from '@skep/model';
import { MAX_LAG_LABEL, STANDBYS_LABEL } from '@skep/model/replication';
import { FAILOVER_LABEL } from '@skep/model/task-lease';
import { problemOf, VolumeIndex, type SetReports } from '@skep/orchestrator';
import { updateNode } from '@skep/orchestrator/admin/nodes/node';
import { createService, updateService } from '@skep/orchestrator/features/services/service';
import { useVolume } from '@skep/orchestrator/features/volumes/volume';
import { promoteVolume } from '@skep/orchestrator/features/volumes/volume-promote';
import { cancelTransfer, moveVolume } from '@skep/orchestrator/features/volumes/volume-transfer';
import type { WriteTx } from '@skep/store';

import { pickAt } from '../storage/storage-workload.ts';
import type { Command } from '../swarm/requests.ts';

export const MAX_LAG_MS = 15_000;

/** Both have leases. `ledger` tolerates so much lag that only its standbys limit its failovers. */
export const DATABASES = [
  { name: 'db', volumes: ['db-data', 'db-wal'], maxLagMs: MAX_LAG_MS },
  { name: 'ledger', volumes: ['ledger-data'], maxLagMs: 600_000 },
] as const;
type Database = (typeof DATABASES)[number];

/** Generates user commands for replicated databases. Only a forced promotion discards data on purpose. */
export class ReplicationWorkload {
  readonly #env: { readonly newId: () => string };
  readonly #random: Prng;
  readonly #nodeIds: readonly string[];
  readonly #reports: () => SetReports;

  constructor(random: Prng, nodeIds: readonly string[], reports: () => SetReports) {
    const ids = random.fork('ids');
    this.#env = {
      newId: () => newObjectId((count) => Uint8Array.from({ length: count }, () => ids.nextInt(256))),
    };
    this.#random = random;
    this.#nodeIds = nodeIds;
    this.#reports = reports;
  }

  readonly create: Command = (tx) => {
    for (const database of DATABASES.filter(({ name }) => tx.byName('service', name) === undefined)) {
      createService(tx, specOf(database, 1, 'good:1'), { newId: () => database.name });
    }
  };

  next(): Command {
    const random = this.#random;
    const database = random.pick(DATABASES);
    const [volume] = database.volumes;
    const node = random.pick(this.#nodeIds);
    const spec = specOf(
      database,
      random.pick([0, 1, 1, 1, 2, 2]),
      random.pick(['good:1', 'good:1', 'good:2', 'crash:1']),
    );
    const availability = random.pick(['active', 'active', 'drain'] as const);
    const [share, acceptLoss] = [random.nextFloat(), random.chance(0.3)];
    const promote: Command = (tx) =>
      promoteVolume(tx, { volume, acceptLoss, reports: this.#reports() }, this.#env);
    return random.pick<Command>([
      promote,
      promote,
      (tx) => updateService(tx, { service: database.name, spec }),
      (tx) => moveVolume(tx, { volume, to: node, replace: true }, this.#env),
      (tx) => setAvailability(tx, node, availability),
      (tx) => {
        const transfer = pickAt(tx.list('volumeTransfer').filter(isTransferActive), share);
        return transfer && cancelTransfer(tx, transfer.id);
      },
    ]);
  }

  /** Does what the findings recommend for the waits that only a user can end. */
  readonly remedy: Command = (tx) => {
    this.#nodeIds.forEach((node) => setAvailability(tx, node, 'active'));
    for (const database of DATABASES) {
      const {
        name: service,
        volumes: [volume],
      } = database;
      const { labels = {}, task } = tx.byName('service', service)?.spec ?? {};
      const isFailed = tx
        .list('volumeSet')
        .some(({ volumes, problems }) => volumes.includes(volume) && problems?.[0]?.code === 'notConverted');
      if (task?.container.image.startsWith('good') !== true || labels[STANDBYS_LABEL] === '0' || isFailed) {
        const image = task?.container.image === 'good:3' ? 'good:1' : 'good:3';
        updateService(tx, { service, spec: specOf(database, 1, image) });
      } else {
        database.volumes.forEach((name) => this.#selectCopy(tx, name));
      }
    }
  };

  /** A restored cluster state can have missed a failover. The user then returns to its result. */
  #selectCopy(tx: WriteTx, volume: string): void {
    const index = new VolumeIndex(tx);
    const problems = index.copies(volume).map((copy) => problemOf(index, copy));
    const [newest] = index.copies(volume).sort((a, b) => epochOf(b) - epochOf(a));
    // A restore in the middle of a switchover leaves no copy current.
    const isUndecided = problems.includes('superseded') && index.copies(volume).every(({ stale }) => stale);
    if ((problems.includes('diverged') || isUndecided) && newest !== undefined) {
      useVolume(tx, { volume, node: newest.nodeId });
    } else if (problems.includes('outdated')) {
      promoteVolume(tx, { volume, acceptLoss: true, reports: this.#reports() }, this.#env);
    }
  }
}

const epochOf = ({ observed }: Volume): number => observed?.lineage?.epoch ?? 0;

function setAvailability(tx: WriteTx, node: string, availability: 'active' | 'drain'): void {
  const spec = tx.get('node', node)?.spec;
  if (spec !== undefined && spec.availability !== availability) {
    updateNode(tx, { node, spec: { ...spec, availability } });
  }
}

function specOf({ name, volumes, maxLagMs }: Database, standbys: number, image: string): ServiceSpec {
  const mounts = volumes.map((source) => ({ type: 'volume' as const, source, target: `/${source}` }));
  return {
    name,
    labels: {
      [STANDBYS_LABEL]: String(standbys),
      [FAILOVER_LABEL]: 'automatic',
      [MAX_LAG_LABEL]: `${String(maxLagMs)}ms`,
    },
    mode: { type: 'replicated', replicas: 1 },
    update: { parallelism: 1, monitorNs: 0, failureAction: 'continue', order: 'stop-first' },
    task: { container: { image, mounts }, restart: { delayNs: 3e8 } },
  };
}
