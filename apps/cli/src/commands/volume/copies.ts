import { type Client, type MissingNode, type VolumePlacementView, type VolumeView } from '@skep/contract';
import { errorMessage, isSwarmError } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { hostInfo } from '../../connection/host-info.ts';
import { note } from '../../terminal/output.ts';
import { boundServices, isNodeLost, readPlacements } from './placements.ts';

/** Timeout for the cluster query on a manager, after which only local volumes are shown. */
const CLUSTER_TIMEOUT_MS = 20_000;

/** A volume in the format of the Docker Engine API. */
export interface EngineVolume {
  readonly Name: string;
  readonly Driver?: string;
  readonly CreatedAt?: string;
  readonly Mountpoint?: string;
  readonly Scope?: string;
  readonly Labels?: Readonly<Record<string, string>> | null;
  readonly Options?: Readonly<Record<string, string>> | null;
}

/** One copy of a volume or data directory: the report of its node, merged with the record in the store. */
export type Copy = Pick<VolumePlacementView, 'name' | 'type' | 'nodeId' | 'node'> &
  Partial<Omit<VolumePlacementView, 'state'>> &
  Partial<VolumeView> & {
    /** `in-use`: a container has it, but no service is bound to it. */
    readonly state: VolumePlacementView['state'] | 'in-use';
    readonly services: readonly string[];
  };

export interface Inventory {
  readonly copies: readonly Copy[];
  readonly missing: readonly MissingNode[];
  /** The node of this host. Absent over a remote context. */
  readonly localNodeId?: string;
}

export interface CopyQuery {
  readonly names?: readonly string[];
  readonly nodes?: readonly string[] | undefined;
  readonly measure?: boolean | undefined;
}

/**
 * Returns the copies in the cluster, or undefined when only the local engine is available: on a worker, outside a
 * cluster, or while the managers are unavailable. With `isRequired`, it throws the managers' error instead.
 */
export async function readInventory(
  connection: Connection,
  query: CopyQuery,
  isRequired = false,
): Promise<Inventory | undefined> {
  const { client, target } = connection;
  if (target.kind !== 'socket') {
    return readCluster(client, query);
  }
  const { state, role, nodeId } = await hostInfo(connection);
  const local = nodeId === undefined ? {} : { localNodeId: nodeId };
  if (isRequired || query.nodes !== undefined) {
    return { ...(await readCluster(client, query)), ...local };
  }
  if (state !== 'active' || role !== 'manager') {
    return undefined;
  }
  try {
    const signal = query.measure === true ? undefined : AbortSignal.timeout(CLUSTER_TIMEOUT_MS);
    const inventory = await readCluster(client, query, signal);
    const missingLocal = inventory.missing.find((node) => node.nodeId === nodeId);
    if (missingLocal === undefined) {
      return { ...inventory, ...local };
    }
    note(`warning: using the volumes of this host only: ${missingLocal.reason}`);
  } catch (error) {
    if (!isSwarmError(error, 'not_found')) {
      note(`warning: using the volumes of this host only: ${errorMessage(error)}`);
    }
  }
  return undefined;
}

async function readCluster(client: Client, query: CopyQuery, signal?: AbortSignal): Promise<Inventory> {
  const { items: records } = await readPlacements(client, signal);
  const nodes = query.nodes === undefined ? undefined : await resolveNodes(client, query.nodes, records);
  const nodeIds = nodes?.existing;
  const name = query.names?.map((each) => `=${each}`);
  const { items: views, missing } =
    nodeIds?.length === 0
      ? { items: [], missing: [] }
      : await client.call('listVolumes', {
          query: { node: nodeIds, name, measure: query.measure },
          ...(signal === undefined ? {} : { signal }),
        });
  const selected = records.filter(
    (record) => (query.names?.includes(record.name) ?? true) && (nodes?.all.has(record.nodeId) ?? true),
  );
  return { copies: mergeCopies(views, selected, new Set(missing.map(({ nodeId }) => nodeId))), missing };
}

/**
 * Resolves node names and IDs. A name can also belong to a removed node, which appears only in volume records.
 * @throws SwarmError `not_found`.
 */
export async function resolveNodes(
  client: Client,
  refs: readonly string[],
  records: readonly VolumePlacementView[],
): Promise<{ readonly all: ReadonlySet<string>; readonly existing: string[] }> {
  const named = records.filter(({ nodeId, node }) => refs.includes(nodeId) || refs.includes(node));
  const existing = new Set(
    named.filter(({ nodeState }) => nodeState !== 'removed').map(({ nodeId }) => nodeId),
  );
  for (const ref of refs) {
    try {
      existing.add((await client.call('getNode', { params: { node: ref } })).id);
    } catch (error) {
      if (!named.some(({ nodeId, node }) => nodeId === ref || node === ref)) {
        throw error;
      }
    }
  }
  return { all: new Set([...existing, ...named.map(({ nodeId }) => nodeId)]), existing: [...existing] };
}

/** Merges node reports with records. Drops a record as outdated if its node responded without the volume. */
function mergeCopies(
  views: readonly VolumeView[],
  records: readonly VolumePlacementView[],
  unresponsiveNodeIds: ReadonlySet<string>,
): Copy[] {
  const keyOf = ({ nodeId, name }: Pick<Copy, 'nodeId' | 'name'>): string => `${nodeId}/${name}`;
  const recordOf = new Map(records.map((record) => [keyOf(record), record]));
  const reported = new Set(views.map(keyOf));
  const present = views.map((view): Copy => {
    const record = recordOf.get(keyOf(view));
    const isFree = record === undefined || record.state === 'unused';
    const taskServices = view.usedBy.flatMap(({ serviceName }) => serviceName ?? []);
    return {
      type: 'volume',
      ...record,
      ...view,
      state: isFree ? (view.isUnused ? 'unused' : 'in-use') : record.state,
      services: record === undefined ? [...new Set(taskServices)] : boundServices(record),
    };
  });
  const unreported = records
    .filter((record) => !reported.has(keyOf(record)))
    .filter(
      (record) =>
        record.type === 'directory' ||
        record.problem !== undefined ||
        isNodeLost(record) ||
        unresponsiveNodeIds.has(record.nodeId),
    )
    .map((record): Copy => ({ ...record, services: boundServices(record) }));
  return [...present, ...unreported].sort(
    (a, b) => a.name.localeCompare(b.name) || a.node.localeCompare(b.node),
  );
}

export async function listEngineVolumes(connection: Connection): Promise<readonly EngineVolume[]> {
  const { Volumes } = (await connection.engine('GET', '/volumes')) as { Volumes: EngineVolume[] | null };
  return Volumes ?? [];
}

/** Converts a remote copy to the Docker Engine API format. Unknown fields are empty, so that templates work. */
export function toEngineVolume({ name, driver = '', createdAtMs, labels = {} }: Copy): EngineVolume {
  return {
    Name: name,
    Driver: driver,
    CreatedAt: createdAtMs === undefined ? '' : new Date(createdAtMs).toISOString(),
    Labels: labels,
    Options: null,
    Mountpoint: '',
    Scope: 'local',
  };
}

export const enginePath = (name: string): string => `/volumes/${encodeURIComponent(name)}`;
