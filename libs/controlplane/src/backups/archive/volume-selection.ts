import { SwarmError, errorMessage } from '@skep/kernel';
import {
  DISPOSABLE_LABEL,
  isDataDirectory,
  isLabelSet,
  parseBackupHooks,
  volumeIdOf,
  type BackupHookSettings,
  type BackupVolumes,
  type Labels,
  type Volume,
} from '@skep/model';
import { canTransfer, nodeTitle } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';
import type { HostContainer, HostVolume, VolumeStreamOpen } from '@skep/wire';

const DEFAULT_FREEZE_TIMEOUT_MS = 60_000;

export type SnapshotRequest = Extract<VolumeStreamOpen, { kind: 'snapshotVolumes' }>;

export interface BackupNode {
  readonly nodeId: string;
  /** The name under which the backup holds its volumes. */
  readonly node: string;
}

/** Volumes that share running containers, directly or through each other. They are saved at one instant. */
export interface VolumeGroup {
  readonly volumes: readonly HostVolume[];
  readonly containers: readonly HostContainer[];
}

/** If several nodes share a name, the only ready one keeps it. The others are identified by their IDs. */
export function backupNodes(tx: ReadTx): BackupNode[] {
  const nodes = tx
    .list('node')
    .map(({ id, status }) => ({ id, title: nodeTitle(tx, id), isReady: status.state === 'ready' }));
  const byTitle = Map.groupBy(nodes, ({ title }) => title);
  return nodes
    .map(({ id, title, isReady }) => {
      const duplicates = (byTitle.get(title) ?? []).filter(
        (other) => other.id !== id && (other.isReady || !isReady),
      );
      return { nodeId: id, node: duplicates.length === 0 ? title : id };
    })
    .sort((a, b) => (a.node < b.node ? -1 : 1));
}

export function supportsSnapshots(tx: ReadTx, nodeId: string): boolean {
  return canTransfer(tx.get('node', nodeId));
}

/** Whether a backup includes a volume, based on its name and its record. */
export function isSelected(tx: ReadTx, nodeId: string, name: string, selection: BackupVolumes): boolean {
  const record = tx.get('volume', volumeIdOf(nodeId, name));
  if (record?.stale?.reason === 'moved' || record?.stale?.reason === 'incomplete') {
    return false;
  }
  return selection === 'all' ? !isDisposable(tx, record) : selection.includes(name);
}

function isDisposable(tx: ReadTx, record: Volume | undefined): boolean {
  const users = record?.users ?? [];
  return (
    record?.observed?.storage === 'disposable' ||
    (users.length > 0 &&
      users.every(({ service }) => isLabelSet(tx.byName('service', service)?.spec.labels, DISPOSABLE_LABEL)))
  );
}

/**
 * Returns the volumes that a backup misses if a node does not respond. Undefined if the store has no volume records for
 * the node.
 */
export function expectedVolumes(tx: ReadTx, nodeId: string, selection: BackupVolumes): string[] | undefined {
  const records = tx
    .list('volume')
    .filter((record) => record.nodeId === nodeId && !isDataDirectory(record.name));
  if (records.length === 0) {
    return undefined;
  }
  return records
    .filter(({ observed }) => observed?.storage !== 'network' && observed?.storage !== 'device')
    .map(({ name }) => name)
    .filter((name) => isSelected(tx, nodeId, name, selection))
    .sort();
}

export function volumeGroups(
  tx: ReadTx,
  { nodeId, wanted }: { nodeId: string; wanted: BackupVolumes },
  host: VolumeGroup,
): VolumeGroup[] {
  const isMarkedDisposable = ({ labels, usedBy }: HostVolume): boolean =>
    isLabelSet(labels, DISPOSABLE_LABEL) ||
    (usedBy.length > 0 &&
      usedBy.every(({ taskId }) => isLabelSet(serviceLabels(tx, taskId), DISPOSABLE_LABEL)));
  const selected = host.volumes
    .filter((volume) => !volume.isAnonymous && volume.mountedFrom === undefined)
    .filter((volume) => isSelected(tx, nodeId, volume.name, wanted))
    .filter((volume) => wanted !== 'all' || !isMarkedDisposable(volume))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const running = (volume: HostVolume): string[] =>
    volume.usedBy.filter(({ isRunning }) => isRunning).map(({ containerId }) => containerId);
  const byContainer = Map.groupBy(
    selected.flatMap((volume) => running(volume).map((id) => ({ id, volume }))),
    ({ id }) => id,
  );
  const remaining = new Set(selected);
  const groups: VolumeGroup[] = [];
  for (const first of remaining) {
    const volumes = new Set([first]);
    const ids = new Set<string>();
    // The iteration of a set also visits the members that are added during it.
    for (const volume of volumes) {
      remaining.delete(volume);
      for (const id of running(volume)) {
        ids.add(id);
        byContainer.get(id)?.forEach((use) => volumes.add(use.volume));
      }
    }
    groups.push({ volumes: [...volumes], containers: host.containers.filter(({ id }) => ids.has(id)) });
  }
  return groups;
}

/** Container labels override service labels. The shortest freeze timeout applies. @throws SwarmError for an invalid label. */
export function snapshotRequest(tx: ReadTx, { volumes, containers }: VolumeGroup): SnapshotRequest {
  const settings = containers.map((container) => ({
    container: container.id,
    ...hookSettings(tx, container),
  }));
  const freezeTimeouts = settings.flatMap(({ freezeTimeoutMs }) => freezeTimeoutMs ?? []);
  return {
    kind: 'snapshotVolumes',
    volumes: volumes.map(({ name }) => name),
    hooks: settings
      .filter(({ before, after }) => before !== undefined || after !== undefined)
      .map(({ freezeTimeoutMs: _freezeTimeoutMs, ...hooks }) => hooks),
    freezeTimeoutMs: freezeTimeouts.length === 0 ? DEFAULT_FREEZE_TIMEOUT_MS : Math.min(...freezeTimeouts),
  };
}

function hookSettings(tx: ReadTx, { name, labels, taskId }: HostContainer): BackupHookSettings {
  try {
    return parseBackupHooks({ ...serviceLabels(tx, taskId), ...labels });
  } catch (error) {
    throw new SwarmError('invalid_argument', `container ${name}: ${errorMessage(error)}`, { cause: error });
  }
}

function serviceLabels(tx: ReadTx, taskId: string | undefined): Labels | undefined {
  const serviceId = taskId === undefined ? undefined : tx.get('task', taskId)?.serviceId;
  return serviceId === undefined ? undefined : tx.get('service', serviceId)?.spec.labels;
}
