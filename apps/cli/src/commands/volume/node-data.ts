import type { VolumePlacementView } from '@skep/contract';
import { errorMessage, isSwarmError } from '@skep/kernel';
import { isAnonymousVolumeName, isNodeLocal, volumeStorageOf } from '@skep/model';

import type { Connection } from '../../connection/connection.ts';
import { hostInfo } from '../../connection/host-info.ts';
import { note, noteWarnings } from '../../terminal/output.ts';
import { confirmOnTerminal } from '../../terminal/prompts.ts';
import { listEngineVolumes, resolveNodes } from './copies.ts';
import {
  WARNING_TIMEOUT_MS,
  boundServices,
  copyTitle,
  isNodeLost,
  promotableNodes,
  readPlacements,
} from './placements.ts';

export interface NodeDeparture {
  /** The prompt, such as `Drain h2 anyway?`. */
  readonly question: string;
  readonly yes?: boolean | undefined;
  /** The volumes of the node will be deleted. */
  readonly isPurge?: boolean | undefined;
  /** The nodes stay in the cluster, so the leader switches their replicated volumes over. */
  readonly isDrain?: boolean;
}

interface NodeData {
  readonly warning: readonly string[];
  /** The copies that switch over to a standby. */
  readonly switching: readonly VolumePlacementView[];
}

/**
 * Warns about the services whose data is on nodes that are about to lose their tasks, and prompts on a terminal.
 * Returns the copies that need no warning, because they switch over to a standby.
 * @throws SwarmError `cancelled` when the user declines.
 */
export async function confirmNodeData(
  connection: Connection,
  refs: readonly string[],
  departure: NodeDeparture,
): Promise<NodeData['switching']> {
  const data = await readNodeData(connection, refs, departure).catch((error: unknown) => {
    // The command itself reports a node that does not exist, and a missing permission.
    if (isSwarmError(error) && error.temporary) {
      noteWarnings([`cannot check for volumes on ${refs.join(', ')}: ${errorMessage(error)}`]);
    }
    return undefined;
  });
  await warnAndConfirm(data?.warning ?? [], departure);
  return data?.switching ?? [];
}

/**
 * Like {@link confirmNodeData}, for this host. A worker cannot read the volume records, so it inspects its task
 * containers.
 */
export async function confirmHostData(connection: Connection, departure: NodeDeparture): Promise<void> {
  const { state, role, nodeId } = await hostInfo(connection);
  if (state !== 'active' || nodeId === undefined) {
    return;
  }
  const data =
    role === 'manager'
      ? await readNodeData(connection, [nodeId], departure).catch(() => undefined)
      : undefined;
  await warnAndConfirm(data?.warning ?? (await hostWarning(connection).catch(() => [])), departure);
}

async function warnAndConfirm(lines: readonly string[], { question, yes }: NodeDeparture): Promise<void> {
  lines.forEach(note);
  if (lines.length > 0 && yes !== true) {
    await confirmOnTerminal(question);
  }
}

async function readNodeData(
  { client }: Connection,
  refs: readonly string[],
  { isPurge = false, isDrain = false }: NodeDeparture,
): Promise<NodeData> {
  const placements = await readPlacements(client, AbortSignal.timeout(WARNING_TIMEOUT_MS));
  const bound = placements.items.filter(
    (copy) => isNodeLocal(copy) && copy.stale === undefined && boundServices(copy, !isPurge).length > 0,
  );
  const nodes = bound.length === 0 ? undefined : await resolveNodes(client, refs, bound);
  const isLeaving = ({ nodeId }: { readonly nodeId: string }): boolean => nodes?.all.has(nodeId) === true;
  const switching = bound.filter(
    (copy) => isDrain && isLeaving(copy) && !isNodeLost(copy) && !promotableNodes(copy).every(isLeaving),
  );
  const copies = bound.filter((copy) => isLeaving(copy) && !switching.includes(copy));
  // The task of a replicated volume never starts without its data.
  const startsEmpty = placements.isFailoverEnabled && copies.some(({ standbys }) => standbys === undefined);
  return { warning: copies.length === 0 ? [] : clusterWarning(copies, { isPurge, startsEmpty }), switching };
}

function clusterWarning(
  copies: readonly VolumePlacementView[],
  { isPurge, startsEmpty }: { readonly isPurge: boolean; readonly startsEmpty: boolean },
): string[] {
  const outcome = startsEmpty
    ? 'Volume failover is enabled, so they will start on other nodes with EMPTY volumes'
    : 'They will not run until the node is active again or their data is on another node';
  return [
    `warning: these services have data on ${[...new Set(copies.map(({ node }) => node))].join(', ')}:`,
    ...copies.map((copy) => `  ${boundServices(copy, !isPurge).join(', ')}: ${copyTitle(copy)}`),
    `${outcome}.`,
    ...(isPurge ? ['--purge deletes the volumes.'] : []),
    ...new Set(copies.map(remedyOf)),
  ];
}

function remedyOf(copy: VolumePlacementView): string {
  if (promotableNodes(copy).length > 0) {
    return `To continue on a standby: swarm volume promote ${copy.name}`;
  }
  if (copy.type === 'directory') {
    return `To move ${copy.name}, stop its services, copy it, then run: swarm volume use ${copy.name} --node NODE`;
  }
  return isNodeLost(copy)
    ? `To restore the volumes from a backup: swarm recover ${copy.node}`
    : `To move the volumes with their services: swarm node drain ${copy.node} --move-volumes`;
}

interface EngineContainer {
  readonly Labels?: Readonly<Record<string, string>> | null;
  readonly Mounts?: readonly { readonly Name?: string }[] | null;
}

async function hostWarning(connection: Connection): Promise<string[]> {
  const volumes = (await listEngineVolumes(connection)).filter(
    ({ Name, Driver, Options, Labels }) =>
      !isAnonymousVolumeName(Name) &&
      isNodeLocal({ storage: volumeStorageOf(Options ?? {}, Labels ?? {}, Driver) }),
  );
  const names = new Set(volumes.map(({ Name }) => Name));
  const containers = (await connection.engine('GET', '/containers/json')) as readonly EngineContainer[];
  const uses = containers.flatMap(({ Labels, Mounts }) => {
    const service = Labels?.['com.docker.swarm.service.name'];
    return (Mounts ?? []).flatMap(({ Name = '' }) =>
      service !== undefined && names.has(Name) ? [`  ${service}: volume ${Name}`] : [],
    );
  });
  return uses.length === 0
    ? []
    : [
        'warning: these services have data on this host:',
        ...new Set(uses),
        'They will wait for their data, or start with EMPTY volumes if volume failover is enabled.',
        'To move the volumes first, run on a manager: swarm node drain NODE --move-volumes',
      ];
}
