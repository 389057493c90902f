import { memoizeByObject } from '@skep/kernel';
import { dockerPortOf, type Node } from '@skep/model';
import {
  NODE_PORTS_LABEL,
  clusterReservedPorts,
  parseNodePorts,
  reservedPort,
  type ReservedPort,
} from '@skep/model/reserved-ports';
import type { ReadTx } from '@skep/store';

export interface KnownReservation extends ReservedPort {
  /** Absent if the port is reserved on all nodes. */
  readonly node?: Node;
}

/** Returns the reserved ports that the managers know. Only a node itself knows the ports of its host's daemons. */
export function knownReservations(tx: ReadTx): KnownReservation[] {
  const cluster = tx.cluster();
  return [
    ...(cluster === undefined ? [] : [reservedPort('dataPath', 'udp', cluster.dataPathPort)]),
    ...clusterReservedPorts({ reservedPorts: cluster?.reservedPorts, dockerPort: dockerPortOf(cluster) }),
    ...tx.list('node').flatMap(reservationsOn),
  ];
}

const reservationsOn = memoizeByObject((node: Node): readonly KnownReservation[] =>
  parseNodePorts(node.description?.engine.labels?.[NODE_PORTS_LABEL] ?? '').map((port) => ({
    ...port,
    node,
  })),
);
