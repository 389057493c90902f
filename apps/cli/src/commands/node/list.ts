import type { NodeView } from '@skep/contract';

import type { Connection } from '../../connection/connection.ts';
import { print, shortId, type ListOptions } from '../../terminal/output.ts';
import { printListWithNotes } from '../list-notes.ts';

/** Prints nodes as `swarm node ls` does, and marks the connected manager. */
export async function printNodes(
  { client }: Connection,
  items: readonly NodeView[],
  options: ListOptions,
): Promise<void> {
  const self = await client.call('getNode', { params: { node: 'self' } });
  const hasConditions = items.some((item) => conditionKinds(item).length > 0);
  await printListWithNotes<NodeView>(
    client,
    {
      kind: 'node',
      key: ({ id }) => id,
      items,
      header: [
        'ID',
        'HOSTNAME',
        'STATUS',
        'AVAILABILITY',
        'MANAGER STATUS',
        'ADDRESS',
        'ENGINE',
        ...(hasConditions ? ['CONDITIONS'] : []),
      ],
      row: (item) => [
        `${shortId(item.id)}${item.id === self.id ? ' *' : ''}`,
        item.description?.hostname ?? '',
        item.status.state,
        item.spec.availability,
        managerStatus(item),
        item.status.addr,
        item.description?.engine.version ?? '',
        ...(hasConditions ? [conditionKinds(item).join(',')] : []),
      ],
      id: ({ id }) => id,
      fields: (item) => ({
        ID: item.id,
        Self: item.id === self.id,
        Conditions: conditionKinds(item).join(','),
        EngineVersion: item.description?.engine.version ?? '',
      }),
    },
    options,
  );
}

function managerStatus({ manager }: NodeView): string {
  if (manager === undefined) {
    return '';
  }
  return manager.isLeader ? 'leader' : manager.reachability;
}

/** Warns if the number of managers will be even once all role changes complete. */
export async function warnOnEvenManagers(
  connection: Connection,
  report: (text: string) => void = print,
): Promise<void> {
  const { items } = await connection.client.call('listNodes', { query: { role: 'manager' } });
  if (items.length === 2) {
    report(
      'Warning: a cluster with 2 managers loses quorum if either fails. Promote a third or demote one: swarm node promote|demote',
    );
  } else if (items.length % 2 === 0) {
    report(
      `Warning: ${String(items.length)} managers tolerate no more failures than ${String(items.length - 1)}. Use an odd number of managers.`,
    );
  }
}

/** The conditions of a node that is not ready are outdated. One that is down shows the state of its failover instead. */
function conditionKinds({ status }: NodeView): string[] {
  if (status.state === 'down') {
    return status.isPoweredOff === true ? ['poweredOff'] : status.isHeld === true ? ['failoverHeld'] : [];
  }
  return status.state === 'ready' ? (status.conditions ?? []).map(({ kind }) => kind) : [];
}
