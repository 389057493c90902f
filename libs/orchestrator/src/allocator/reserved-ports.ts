import { parseHostPort, memoizeByObject } from '@skep/kernel';
import { IMAGE_PORT_LABEL, dockerPortOf, type Node } from '@skep/model';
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
  portsOf(node).map((port) => ({ ...port, node })),
);

/** Nodes up to 0.3.0 do not report their ports. Some follow from their other fields. */
function portsOf({ description, manager }: Node): ReservedPort[] {
  const labels = description?.engine.labels ?? {};
  const reported = labels[NODE_PORTS_LABEL];
  if (reported !== undefined) {
    return parseNodePorts(reported);
  }
  const derived = [
    ['manager', portOf(manager?.addr)],
    ['api', portOf(manager?.apiUrl?.replace(/^https?:\/\//, ''))],
    ['image', Number(labels[IMAGE_PORT_LABEL])],
  ] as const;
  return derived.flatMap(([purpose, port = 0]) => (port > 0 ? [reservedPort(purpose, 'tcp', port)] : []));
}

function portOf(address = ''): number | undefined {
  const parsed = parseHostPort(address);
  return parsed.ok ? parsed.value.port : undefined;
}
