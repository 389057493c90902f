import {
  advanceLineage,
  commitLineage,
  markLineage,
  newLineage,
  type CopyLineage,
  type ObservedVolume,
  type VolumeTransfer,
} from '@skep/model';

import { beginRecovery } from '../features/volumes/volume.ts';
import { followData } from '../storage/bindings/succession.ts';
import type { BackedUpVolume } from '../storage/copies/copy-backups.ts';
import { VolumeCluster } from './volume-cluster.ts';

type Disk = Record<string, Partial<ObservedVolume> & { lineage: CopyLineage }>;
type NodeId = 'a' | 'b' | 'c';

/** A cluster whose nodes keep the lineage of their copies. */
export class LineageCluster extends VolumeCluster {
  readonly disks: Record<NodeId, Disk> = { a: {}, b: {}, c: {} };

  protected override applyMarks(): void {
    // `sync` applies them to the disks.
  }

  /** Starts a generation of a copy, and creates the copy if needed. */
  write(nodeId: NodeId, name: string): CopyLineage {
    const lineage = advanceLineage(
      this.disks[nodeId][name]?.lineage ?? newLineage(`${nodeId}-${name}`, nodeId),
      nodeId,
    );
    this.disks[nodeId][name] = { lineage };
    this.sync();
    return lineage;
  }

  backUp(backup: string, nodeId: NodeId): BackedUpVolume[] {
    return Object.keys(this.disks[nodeId]).map((name) => {
      const { dataId, clock } = this.write(nodeId, name);
      return { backup, node: `host-${nodeId}`, name, dataId, clock };
    });
  }

  /** Exchanges reports and marks with the nodes that are ready. */
  sync(): void {
    const ready = Object.entries(this.disks).filter(
      ([id]) => this.view.get('node', id)?.status.state === 'ready',
    );
    for (let round = 0; round < 3; round += 1) {
      for (const [nodeId, disk] of ready) {
        this.report(nodeId, disk);
        for (const [name, copy] of Object.entries(disk)) {
          const mark = this.view.get('volume', `${nodeId}/${name}`)?.pendingMark;
          if (mark !== undefined) {
            disk[name] = {
              ...(mark.acceptsEmpty === true ? {} : copy),
              lineage: markLineage(copy.lineage, mark, nodeId),
            };
          }
        }
      }
      this.run((tx) => followData(tx, new Set(ready.map(([id]) => id))));
    }
    this.settle();
  }

  complete(transfer: VolumeTransfer): void {
    const { volumes, fromNodeId, toNodeId } = this.drive(transfer, 'switching');
    const disk = this.disks[toNodeId as NodeId];
    for (const { name, continues } of volumes) {
      const data = continues ?? this.disks[(fromNodeId ?? toNodeId) as NodeId][name]?.lineage;
      const mark = this.view.get('volume', `${toNodeId}/${name}`)?.pendingMark;
      disk[name] = {
        lineage: commitLineage(disk[name]?.lineage, { dataId: transfer.id, ...data, mark }, toNodeId),
      };
    }
    this.drive(transfer);
    this.sync();
  }

  /** Returns the function that restores the services, volumes and transfers of this moment, without tasks. */
  saveState(): () => void {
    const [services, copies, transfers] = [
      this.view.list('service'),
      this.view.list('volume'),
      this.view.list('volumeTransfer'),
    ];
    return () => {
      this.run((tx) => {
        for (const kind of ['task', 'service', 'volume', 'volumeTransfer'] as const) {
          tx.list(kind).forEach(({ id }) => tx.remove(kind, id));
        }
      });
      this.change((tx) => {
        services.forEach((service) => tx.create('service', service));
        copies.forEach((copy) => tx.create('volume', copy));
        transfers.forEach((transfer) => tx.create('volumeTransfer', transfer));
        beginRecovery(tx);
      });
    };
  }
}
