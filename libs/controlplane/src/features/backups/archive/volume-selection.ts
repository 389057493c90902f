import { SwarmError, defined, errorMessage } from '@skep/kernel';
import {
  DISPOSABLE_LABEL,
  STACK_LABEL,
  isDataDirectory,
  isLabelSet,
  volumeIdOf,
  type BackupVolumes,
  type Labels,
  type Volume,
} from '@skep/model';
import { parseBackupHooks, type BackupHookSettings } from '@skep/model/backup-hooks';
import { settingValue } from '@skep/model/settings';
import { nodeTitle, writingRevision } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';
import type { HostContainer, HostVolume, VolumeStreamOpen } from '@skep/wire';

import type { CopyOrigin } from './snapshot-writer.ts';

const DEFAULT_FREEZE_TIMEOUT_MS = settingValue({}, 'skep.backup.freeze-timeout');

export type SnapshotRequest = Extract<VolumeStreamOpen, { kind: 'snapshotVolumes' }>;

/** The volumes and data directories of a backup. The other volumes of their tasks are saved with them. */
export interface VolumeSelection {
  readonly volumes: BackupVolumes;
  /** Only those of this stack. */
  readonly stack?: string | undefined;
  /** Not those of these stacks, which have their own schedules. */
  readonly exceptStacks?: readonly string[] | undefined;
}

/** A volume or data directory on a node, as the store and the node describe it. */
export interface Candidate {
  readonly name: string;
  readonly record?: Volume | undefined;
  readonly listed?: HostVolume | undefined;
}

export interface BackupNode {
  readonly nodeId: string;
  /** The name under which the backup holds its volumes. */
  readonly node: string;
}

/** Volumes that share tasks or running containers, directly or through each other. They are saved at one instant. */
export interface VolumeGroup {
  readonly volumes: readonly Candidate[];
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

/** Joins the records of a node with the volumes that it lists. */
export function candidatesOn(
  tx: ReadTx,
  nodeId: string,
  names: readonly string[],
  listed: readonly HostVolume[] = [],
): Candidate[] {
  const byName = new Map(listed.map((volume) => [volume.name, volume]));
  const recorded = tx
    .list('volume')
    .filter((record) => record.nodeId === nodeId)
    .map(({ name }) => name);
  return [...new Set([...names, ...recorded])].map((name) => ({
    name,
    record: tx.get('volume', volumeIdOf(nodeId, name)),
    listed: byName.get(name),
  }));
}

/** The labels of each service or container that uses a volume. */
function userLabels(tx: ReadTx, { record, listed }: Candidate): (Labels | undefined)[][] {
  return [
    (record?.users ?? []).map(({ service }) => tx.byName('service', service)?.spec.labels),
    (listed?.usedBy ?? []).map(({ taskId }) => serviceLabels(tx, taskId)),
  ];
}

/** The stacks that use a volume, or else the one that created it. That one comes first. */
function stacksOf(tx: ReadTx, candidate: Candidate): string[] {
  const owner = candidate.record?.observed?.lineage?.owner?.stack ?? candidate.listed?.labels[STACK_LABEL];
  const users = userLabels(tx, candidate)
    .flat()
    .flatMap((labels) => labels?.[STACK_LABEL] ?? []);
  return owner !== undefined && (users.length === 0 || users.includes(owner)) ? [owner, ...users] : users;
}

function isDisposable(tx: ReadTx, candidate: Candidate): boolean {
  const isMarked = (labels: Labels | undefined): boolean => isLabelSet(labels, DISPOSABLE_LABEL);
  return (
    candidate.record?.observed?.storage === 'disposable' ||
    isMarked(candidate.listed?.labels) ||
    userLabels(tx, candidate).some((users) => users.length > 0 && users.every(isMarked))
  );
}

/** The backup hooks of a pull request must not be able to fail the backup of the cluster. */
const isOfPreview = (tx: ReadTx, { name }: Candidate): boolean =>
  tx.get('preview', name.slice(0, name.indexOf('_')))?.isAdmitted === true;

export const isBound = ({ record }: Candidate): boolean => (record?.users ?? []).length > 0;

/** Several nodes can see one directory, so only a binding makes it the data of a node. */
function isCurrent(candidate: Candidate): boolean {
  const { name, record, listed } = candidate;
  const needsBinding = isDataDirectory(name) || faultOf(candidate) !== undefined;
  return listed?.isAnonymous !== true && record?.stale === undefined && (!needsBinding || isBound(candidate));
}

/** Why the files of a copy must not become its newest backup. */
export function faultOf({ record }: Candidate): string | undefined {
  if (record?.observed?.missing !== undefined) {
    return 'its data is missing; see "swarm doctor"';
  }
  return record?.outdatedBy === undefined ? undefined : 'this copy is outdated; see "swarm doctor"';
}

/** The source of a volume that a server, device or plugin stores. */
export function remoteSourceOf({ name, record, listed }: Candidate): string | undefined {
  const storage = record?.observed?.storage;
  if (isDataDirectory(name) && storage === 'device') {
    return 'a single file on the host';
  }
  return listed === undefined && (storage === 'network' || storage === 'device')
    ? `${storage} storage`
    : listed?.mountedFrom;
}

/** Identifies the tasks that use a volume. A slot counts without a container, because one can start at any time. */
const usesOf = ({ record, listed }: Candidate): string[] => [
  ...(record?.users ?? []).map(({ service, slot }) => `${service}.${String(slot)}`),
  ...(listed?.usedBy ?? []).filter(({ isRunning }) => isRunning).map(({ containerId }) => containerId),
];

export function isLeftToStack(
  tx: ReadTx,
  candidate: Candidate,
  { exceptStacks = [] }: VolumeSelection,
): boolean {
  const stacks = stacksOf(tx, candidate);
  return (
    stacks.length > 0 && stacks.every((stack) => exceptStacks.includes(stack)) && !isDisposable(tx, candidate)
  );
}

/** Returns the candidates of one node that belong in a backup, by name. */
export function selectVolumes(
  tx: ReadTx,
  candidates: readonly Candidate[],
  selection: VolumeSelection,
): Candidate[] {
  const { volumes, stack } = selection;
  const current = candidates.filter(isCurrent);
  const chosen = new Set(
    current
      .filter((each) => (volumes === 'all' ? !isDisposable(tx, each) : volumes.includes(each.name)))
      .filter((each) => volumes !== 'all' || stack !== undefined || !isOfPreview(tx, each))
      .filter((each) =>
        stack === undefined ? !isLeftToStack(tx, each, selection) : stacksOf(tx, each).includes(stack),
      ),
  );
  const uses = new Set([...chosen].flatMap(usesOf));
  return current
    .filter(
      (each) => chosen.has(each) || (usesOf(each).some((use) => uses.has(use)) && !isDisposable(tx, each)),
    )
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

export function originOf(tx: ReadTx, candidate: Candidate, selection: VolumeSelection): CopyOrigin {
  const stacks = stacksOf(tx, candidate);
  const stack = stacks.find((each) => each === selection.stack) ?? stacks[0];
  if (stack === undefined) {
    return {};
  }
  const { nodeId, users = [] } = candidate.record ?? {};
  const bound = users.flatMap(({ service: name, slot }) => {
    const service = tx.byName('service', name);
    return service === undefined ? [] : [{ service, slot }];
  });
  // A rollout can replace the containers that the node listed at the start of the backup.
  const running = bound.flatMap(({ service, slot }) =>
    tx
      .tasksByService(service.id)
      .filter((task) => task.nodeId === nodeId && task.slot === slot && task.status.state === 'running')
      .map(({ specVersion }) => ({ service, specVersion })),
  );
  const writers = running.length > 0 ? running : bound;
  return defined({ stack, revision: writingRevision(tx, stack, writers) });
}

export function volumeGroups(
  selected: readonly Candidate[],
  containers: readonly HostContainer[],
): VolumeGroup[] {
  const byUse = Map.groupBy(
    selected.flatMap((volume) => usesOf(volume).map((id) => ({ id, volume }))),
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
      for (const id of usesOf(volume)) {
        ids.add(id);
        byUse.get(id)?.forEach((use) => volumes.add(use.volume));
      }
    }
    groups.push({ volumes: [...volumes], containers: containers.filter(({ id }) => ids.has(id)) });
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
