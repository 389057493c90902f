import type { CaRotationPorts } from '@skep/controlplane/ca-rotation';
import type { Node } from '@skep/model';
import type { ReadTx } from '@skep/store';

import type { Plant } from '../core/plants.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';

/** Returns the ports of the CA rotation, altered by a planted bug. */
export function plantedPorts(plant: Plant | undefined, ports: CaRotationPorts): CaRotationPorts {
  if (plant === 'skipOfflineNodes') {
    return withNodes(ports, (nodes) => nodes.filter(({ status }) => status.state === 'ready'));
  }
  if (plant === 'skipRetirePhase') {
    return withNodes(ports, (nodes, tx) => (tx.cluster()?.caRotation?.phase === 'retire' ? [] : nodes));
  }
  if (plant === 'failoverStallsRotation') {
    let isStarted = false;
    return {
      ...withNodes(ports, (nodes) =>
        isStarted ? nodes : nodes.map((node) => ({ ...node, status: { ...node.status, state: 'down' } })),
      ),
      // Only the leader that started a rotation works on it.
      onApplied: (callback) => {
        isStarted = false;
        return ports.onApplied((applied) => {
          isStarted ||= applied.events.some(
            (event) =>
              event.kind === 'cluster' && !event.old?.caRotation && event.new?.caRotation !== undefined,
          );
          callback(applied);
        });
      },
    };
  }
  return ports;
}

function withNodes(
  ports: CaRotationPorts,
  distort: (nodes: readonly Node[], tx: ReadTx) => readonly Node[],
): CaRotationPorts {
  const distorted = <Tx extends ReadTx>(tx: Tx): Tx =>
    withOverrides(tx, { list: () => distort(tx.list('node'), tx) } as unknown as Partial<Tx>);
  return {
    ...ports,
    view: (fn) => ports.view((tx) => fn(distorted(tx))),
    update: (context, fn) => ports.update(context, (tx) => fn(distorted(tx))),
  };
}
