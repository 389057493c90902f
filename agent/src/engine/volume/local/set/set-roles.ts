// The two changes of role that replace all members of a set.
import { lstat, readdir } from 'node:fs/promises';
import { join, relative } from 'node:path';

import { SwarmError } from '@skep/kernel';
import { commitLineage, type CopyMark } from '@skep/model';
import { DIVERGED_FROM_LABEL } from '@skep/model/replication';
import type { SetRole, VolumeSetRequest } from '@skep/wire';

import { describeCopy } from '../../copies/copy-names.ts';
import { newCopyId, newWriter } from '../../copies/copy-state.ts';
import { nullIfAbsent } from '../../disk/path-facts.ts';
import type { LocalVolumes } from '../local-volumes.ts';
import { createSnapshot, inspectSubvolume } from './btrfs.ts';
import { divergedName, isReplicated } from './divergence.ts';
import type { Manifest, SetEntry } from './set-record.ts';
import { ASIDE_PREFIX, directoryNameOf, type VolumeSet } from './volume-set.ts';

export type PromoteRequest = Extract<VolumeSetRequest, { readonly ask: 'promoteSet' }>;

/** Turns a snapshot of a standby into the listed volumes. `stateAtMs` is the time of its state. */
export async function promote(
  volumes: LocalVolumes,
  set: VolumeSet,
  request: PromoteRequest,
  { manifest, stateAtMs }: { readonly manifest: Manifest; readonly stateAtMs: number },
): Promise<void> {
  const { transferId, revision } = request;
  const names = request.volumes.map(({ name }) => name);
  await volumes.members.finish(set);
  await volumes.members.whileUnused(names, async () => {
    const entries: SetEntry[] = [];
    for (const volume of new Map(request.volumes.map((each) => [each.name, each])).values()) {
      entries.push(await promotedEntry(volumes, request, manifest, volume));
    }
    await set.lock.run(async () => {
      await set.collectGarbage();
      await createSnapshot(set.snapshots.subvolume(manifest.name), set.live, 'writable');
      for (const entry of entries) {
        // The stream came from another node. A symbolic link would mount a path of this host.
        if ((await lstat(set.filesOf(entry)).catch(nullIfAbsent))?.isDirectory() !== true) {
          throw lacks(entry.name);
        }
      }
      const garbage = (await readdir(set.live))
        .map((name) => relative(set.disk.root, join(set.live, name)))
        .filter((directory) => !entries.some((entry) => entry.directory === directory));
      const { version } = await inspectSubvolume(set.live);
      await set.update((record) => ({
        revision,
        role: { type: 'primary', term: manifest.term, standbyIds: [] },
        entries: [...record.entries, ...entries],
        garbage,
        replicated: {},
        promotion: {
          transferId,
          stateAtMs,
          version,
          sequence: Math.max(...set.snapshots.list().map((snapshot) => snapshot.manifest.sequence)),
          atMs: Date.now(),
          fromNodeId: record.role.type === 'standby' ? record.role.from?.nodeId : undefined,
        },
      }));
    });
    await volumes.members.finish(set);
  });
}

const lacks = (name: string): SwarmError =>
  new SwarmError(
    'failed_precondition',
    `the last snapshot of the standby does not contain ${describeCopy(name)}`,
  );

/** Makes each check that could fail after the promotion is recorded. */
async function promotedEntry(
  { members, copies }: LocalVolumes,
  { transferId, replace }: PromoteRequest,
  manifest: Manifest,
  volume: { readonly name: string; readonly mark?: CopyMark | undefined },
): Promise<SetEntry> {
  const { name } = volume;
  const member = manifest.members.find((each) => each.name === name);
  if (member === undefined) {
    throw lacks(name);
  }
  const { entry, hasData } = await members.plan(name);
  const existing = (await copies.update(name))?.state;
  if (!replace && (hasData || existing?.missing !== undefined)) {
    throw new SwarmError(
      'already_exists',
      `${describeCopy(name)} already has other data on the standby; use --replace to overwrite it, or remove it from that node first`,
    );
  }
  const { labels, dataId, clock, owner } = member;
  const mark = { epoch: existing?.lineage.epoch ?? 0, ...volume.mark, owner: volume.mark?.owner ?? owner };
  commitLineage(existing?.lineage, { dataId, clock, mark }, newWriter());
  return { ...entry, arrival: { transferId, replaces: replace, commit: { labels, dataId, clock, mark } } };
}

/**
 * Gives up the members of a set for another role. If they have writes that no other node has, all become volumes with
 * new names, because they are consistent only with each other. Returns those names. `whileCreating` runs the step
 * that creates them.
 */
export async function demote(
  volumes: LocalVolumes,
  set: VolumeSet,
  { role, revision }: { readonly role: Exclude<SetRole, { type: 'primary' }>; readonly revision: number },
  whileCreating: (names: readonly string[], work: () => Promise<void>) => Promise<void>,
): Promise<string[]> {
  await volumes.members.finish(set);
  const { members } = set;
  const names = members.map(({ name }) => name);
  return volumes.members.whileUnused(names, async () => {
    const reasons = names.map((name) => volumes.copies.get(name)?.lineage.stale);
    const current = names.find(
      (name, index) => reasons[index] === undefined && volumes.copies.isTracked(name),
    );
    if (current !== undefined) {
      const message = `this node is the primary of volume set ${set.id}, and its copy of ${describeCopy(current)} is not stale`;
      throw new SwarmError('failed_precondition', message);
    }
    const asides = await set.lock.run(async () => {
      if (set.members.length !== members.length || members.some((member) => !set.members.includes(member))) {
        throw new SwarmError('unavailable', `the members of volume set ${set.id} have just changed`);
      }
      const successorId = role.type === 'standby' ? role.from?.nodeId : undefined;
      const isKept = !isReplicated({ ...set.record, version: await set.liveVersion(), reasons, successorId });
      const kept = isKept ? await setAside(volumes, set, names, role.project) : [];
      await set.update(({ entries, departures }) => ({
        role,
        revision,
        entries: [...entries.filter(({ isAside }) => isAside === true), ...kept],
        departures: [...departures, ...members.map((member) => ({ ...member, isForgotten: true }))],
        replicated: {},
        promotion: undefined,
      }));
      return kept.map(({ name }) => name);
    });
    await whileCreating(asides, () => volumes.members.finish(set));
    return asides;
  });
}

/** The volumes get none of their former labels, so the removal of a stack does not delete them. */
async function setAside(
  volumes: LocalVolumes,
  set: VolumeSet,
  names: readonly string[],
  project: string | undefined,
): Promise<SetEntry[]> {
  const subvolume = ASIDE_PREFIX + newCopyId();
  await createSnapshot(set.live, set.filesOf({ directory: subvolume }), 'writable');
  const entries: SetEntry[] = [];
  const isTaken = (name: string): boolean =>
    volumes.has(name) || entries.some((entry) => entry.name === name);
  const nowMs = Date.now();
  for (const name of names) {
    const commit = { labels: { [DIVERGED_FROM_LABEL]: name }, dataId: newCopyId(), clock: {} };
    entries.push({
      name: divergedName({ name, project }, nowMs, isTaken),
      directory: join(subvolume, directoryNameOf(name)),
      isAside: true,
      arrival: { transferId: subvolume, commit },
    });
  }
  return entries;
}
