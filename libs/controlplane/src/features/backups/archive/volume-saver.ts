import { defined, errorMessage, isSwarmError } from '@skep/kernel';
import { type SavedVolume, type SkippedVolume } from '@skep/model';
import { TreeRecordReader, type HostVolume } from '@skep/wire';

import type { ReadsState } from '../../../consensus/state/state-access.ts';
import type { ArchiveFiles, BackupStamp } from './archive-files.ts';
import type { NodeClient } from './node-client.ts';
import { SnapshotWriter } from './snapshot-writer.ts';
import {
  backupNodes,
  candidatesOn,
  faultOf,
  isBound,
  isLeftToStack,
  originOf,
  remoteSourceOf,
  selectVolumes,
  snapshotRequest,
  volumeGroups,
  type BackupNode,
  type Candidate,
  type VolumeGroup,
  type VolumeSelection,
} from './volume-selection.ts';

const SKIPPED_MAX = 100;

export interface SavedVolumes {
  readonly volumes: SavedVolume[];
  readonly skippedVolumes?: SkippedVolume[];
  /** The first failure of a backup hook. */
  readonly hookError?: string;
}

export interface ArchivePorts extends ReadsState {
  readonly files: ArchiveFiles;
  readonly client: NodeClient;
}

interface Job extends ArchivePorts {
  readonly backup: string;
  readonly selection: VolumeSelection;
  readonly stamp: BackupStamp;
  /** Collects the source of each volume that is stored outside its node's data directory, by name. */
  readonly elsewhere: Map<string, string>;
}

/** Saves the volumes of all nodes, one snapshot after the other. A failure is reported in the entry of each affected volume. */
export async function saveVolumes(request: Omit<Job, 'elsewhere'>): Promise<SavedVolumes> {
  const job = { ...request, elsewhere: new Map<string, string>() };
  const saved: SavedVolume[] = [];
  for (const node of job.view(backupNodes)) {
    saved.push(...(await saveNode(job, node)));
  }
  job.files.throwIfAborted();
  saved.push(...onRemovedNodes(job));
  const { volumes } = job.selection;
  const hasOwnSchedule = (name: string): boolean =>
    job.view((tx) =>
      tx
        .list('volume')
        .some((record) => record.name === name && isLeftToStack(tx, { name, record }, job.selection)),
    );
  const missing =
    volumes === 'all'
      ? []
      : volumes.filter((name) => !saved.some((each) => each.name === name) && !hasOwnSchedule(name));
  const hookError = saved.find(({ errorCode }) => errorCode === 'hook_failed')?.error;
  const errorOf = (source: string | undefined): string =>
    source === undefined
      ? 'no node has a local volume with this name'
      : `it is mounted from ${source}; back it up there`;
  const skippedVolumes = [...job.elsewhere]
    .filter(([name]) => !missing.includes(name))
    .slice(0, SKIPPED_MAX)
    .map(([name, mountedFrom]) => ({ name, mountedFrom }));
  return {
    volumes: [
      ...saved,
      ...missing.map((name) => ({ node: '', name, error: errorOf(job.elsewhere.get(name)) })),
    ],
    ...(skippedVolumes.length === 0 ? {} : { skippedVolumes }),
    ...(hookError === undefined ? {} : { hookError }),
  };
}

/** A service still waits for these volumes, so a backup without them is incomplete. */
function onRemovedNodes(job: Job): SavedVolume[] {
  const lost = job.view((tx) =>
    tx
      .list('volume')
      .filter(
        ({ nodeId, users = [] }) =>
          nodeId !== '' &&
          tx.get('node', nodeId) === undefined &&
          users.some(({ service }) => tx.byName('service', service) !== undefined),
      ),
  );
  return lost.flatMap((record) =>
    failed(
      job,
      { node: record.nodeName },
      select(job, [{ name: record.name, record }]),
      'its node was removed; see "swarm recover"',
    ),
  );
}

/** Returns the selected volumes that their node stores, and notes the others. */
function select(job: Job, candidates: readonly Candidate[]): Candidate[] {
  return job
    .view((tx) => selectVolumes(tx, candidates, job.selection))
    .filter((candidate) => {
      const source = remoteSourceOf(candidate);
      if (source !== undefined) {
        job.elsewhere.set(candidate.name, source);
      }
      return source === undefined;
    });
}

async function saveNode(job: Job, node: BackupNode): Promise<SavedVolume[]> {
  const { nodeId } = node;
  try {
    const saved = await saveSnapshots(job, node);
    return saved.sort((a, b) => (a.name < b.name ? -1 : 1));
  } catch (error) {
    const known = job.view((tx) => candidatesOn(tx, nodeId, []));
    // The volumes of a stack have records, and a named volume that is not found has its own error.
    const isUnknown =
      known.length === 0 && job.selection.volumes === 'all' && job.selection.stack === undefined;
    return failed(job, node, isUnknown ? [{ name: '' }] : select(job, known), error);
  }
}

function absenceOf(candidate: Candidate): string | undefined {
  return isBound(candidate) && candidate.record?.observed?.hasData === true
    ? 'the node does not have it'
    : undefined;
}

/** Splits the selected volumes of a node into those to save, and the entries of those that cannot be saved. */
function triage(
  job: Job,
  node: BackupNode,
  listed: readonly HostVolume[],
): { readonly savable: Candidate[]; readonly saved: SavedVolume[] } {
  const names = listed.map(({ name }) => name);
  const present = new Set(names);
  const savable: Candidate[] = [];
  const saved: SavedVolume[] = [];
  for (const candidate of select(
    job,
    job.view((tx) => candidatesOn(tx, node.nodeId, names, listed)),
  )) {
    const fault = faultOf(candidate) ?? (present.has(candidate.name) ? undefined : absenceOf(candidate));
    if (fault !== undefined) {
      saved.push(...failed(job, node, [candidate], fault));
    } else if (present.has(candidate.name)) {
      savable.push(candidate);
    }
  }
  return { savable, saved };
}

async function saveSnapshots(job: Job, node: BackupNode): Promise<SavedVolume[]> {
  const { nodeId } = node;
  const listed = await job.client.request(nodeId, { ask: 'volumes', measure: false, withDirectories: true });
  const containers = await job.client.request(nodeId, { ask: 'containers' });
  const { savable, saved } = triage(job, node, listed);
  for (const group of volumeGroups(savable, containers)) {
    saved.push(
      ...(await saveGroup(job, node, group).catch((error: unknown) =>
        failed(job, node, group.volumes, error),
      )),
    );
  }
  return saved;
}

async function saveGroup(job: Job, origin: BackupNode, group: VolumeGroup): Promise<SavedVolume[]> {
  const { files, backup, stamp } = job;
  const { nodeId, node } = origin;
  const request = job.view((tx) => snapshotRequest(tx, group));
  const sources = group.volumes.map(({ name, listed }) => ({
    kind: 'volume' as const,
    backup,
    node,
    name,
    dataId: listed?.dataId,
  }));
  return SnapshotWriter.use(files, { sources, stamp }, async (writer) => {
    const reader = new TreeRecordReader();
    for await (const data of job.client.exchange(nodeId, request, writer.knownHashes())) {
      for (const record of reader.push(data)) {
        await writer.apply(record);
      }
    }
    await writer.finish();
    const saved: SavedVolume[] = [];
    for (const volume of group.volumes) {
      const { name } = volume;
      try {
        const written = job.view((tx) => originOf(tx, volume, job.selection));
        saved.push({
          node,
          name,
          ...written,
          ...(await writer.commit(name, written)),
        });
      } catch (error) {
        saved.push(...failed(job, origin, [volume], error));
      }
    }
    return saved;
  });
}

function failed(
  job: Job,
  { node }: Pick<BackupNode, 'node'>,
  volumes: readonly Candidate[],
  error: unknown,
): SavedVolume[] {
  job.files.throwIfAborted();
  const isHook = isSwarmError(error) && error.details['code'] === 'hook_failed';
  const code = isHook ? { errorCode: 'hook_failed' as const } : {};
  return volumes.map((volume) => {
    const { stack } = job.view((tx) => originOf(tx, volume, job.selection));
    return defined({ node, name: volume.name, stack, error: errorMessage(error), ...code });
  });
}
