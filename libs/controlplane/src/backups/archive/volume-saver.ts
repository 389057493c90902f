import { errorMessage, isSwarmError } from '@skep/kernel';
import type { BackupVolumes, SavedVolume, SkippedVolume } from '@skep/model';
import { TreeRecordReader } from '@skep/wire';

import type { NodeVolumes } from '../../broker/node-volumes.ts';
import type { ReadsState } from '../../state/state-access.ts';
import type { ArchiveFiles, BackupStamp } from './archive-files.ts';
import type { NodeClient } from './node-client.ts';
import { SnapshotWriter } from './snapshot-writer.ts';
import { saveTarCopy } from './tar-copies.ts';
import {
  backupNodes,
  expectedVolumes,
  isSelected,
  snapshotRequest,
  supportsSnapshots,
  volumeGroups,
  type BackupNode,
  type VolumeGroup,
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
  readonly nodes: NodeVolumes;
  readonly client: NodeClient;
}

interface Job extends ArchivePorts {
  readonly backup: string;
  readonly selection: BackupVolumes;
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
  const missing =
    job.selection === 'all' ? [] : job.selection.filter((name) => !saved.some((each) => each.name === name));
  const hookError = saved.find(({ errorCode }) => errorCode === 'hook_failed')?.error;
  const errorOf = (source: string | undefined): string =>
    source === undefined
      ? 'no node has a local volume with this name'
      : `it is mounted from ${source}; back it up there`;
  const skippedVolumes = (job.selection === 'all' ? [...job.elsewhere] : [])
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

async function saveNode(job: Job, node: BackupNode): Promise<SavedVolume[]> {
  const { nodeId } = node;
  try {
    return await (job.view((tx) => supportsSnapshots(tx, nodeId))
      ? saveSnapshots(job, node)
      : saveTars(job, node));
  } catch (error) {
    return failed(job, node, job.view((tx) => expectedVolumes(tx, nodeId, job.selection)) ?? [''], error);
  }
}

async function saveSnapshots(job: Job, node: BackupNode): Promise<SavedVolume[]> {
  const { nodeId } = node;
  const saved: SavedVolume[] = [];
  const host = {
    volumes: await job.client.request(nodeId, { ask: 'volumes', measure: false }),
    containers: await job.client.request(nodeId, { ask: 'containers' }),
  };
  for (const { name, isAnonymous, mountedFrom } of host.volumes) {
    if (!isAnonymous && mountedFrom !== undefined) {
      job.elsewhere.set(name, mountedFrom);
    }
  }
  for (const group of job.view((tx) => volumeGroups(tx, { nodeId, wanted: job.selection }, host))) {
    const names = group.volumes.map(({ name }) => name);
    saved.push(
      ...(await saveGroup(job, node, group).catch((error: unknown) => failed(job, node, names, error))),
    );
  }
  return saved.sort((a, b) => (a.name < b.name ? -1 : 1));
}

async function saveGroup(job: Job, origin: BackupNode, group: VolumeGroup): Promise<SavedVolume[]> {
  const { files, backup, stamp } = job;
  const { nodeId, node } = origin;
  const request = job.view((tx) => snapshotRequest(tx, group));
  const sources = group.volumes.map(({ name, dataId }) => ({
    kind: 'volume' as const,
    backup,
    node,
    name,
    dataId,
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
    for (const name of request.volumes) {
      try {
        saved.push({ node, name, ...(await writer.commit(name)) });
      } catch (error) {
        saved.push(...failed(job, origin, [name], error));
      }
    }
    return saved;
  });
}

/** Agents of 0.2.0 can only send a tar archive of the live volume. */
async function saveTars(job: Job, origin: BackupNode): Promise<SavedVolume[]> {
  const { files, nodes, backup, stamp, selection } = job;
  const { nodeId, node } = origin;
  const names = await nodes.list(nodeId);
  const saved: SavedVolume[] = [];
  for (const name of job.view((tx) => names.filter((each) => isSelected(tx, nodeId, each, selection)))) {
    try {
      const sizes = await saveTarCopy(files, { backup, node, name }, nodes.save(nodeId, name), stamp);
      saved.push({ node, name, ...sizes });
    } catch (error) {
      saved.push(...failed(job, origin, [name], error));
    }
  }
  return saved;
}

function failed(
  { files }: Job,
  { node }: BackupNode,
  names: readonly string[],
  error: unknown,
): SavedVolume[] {
  files.throwIfAborted();
  const isHook = isSwarmError(error) && error.details['code'] === 'hook_failed';
  const code = isHook ? { errorCode: 'hook_failed' as const } : {};
  return names.map((name) => ({ node, name, error: errorMessage(error), ...code }));
}
