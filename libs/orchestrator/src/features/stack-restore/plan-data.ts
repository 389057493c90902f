// Decides which data of a stack is restored, and under which names.
import { SwarmError } from '@skep/kernel';
import {
  dataDirectoryOf,
  isDataDirectory,
  type Service,
  type StackRestore,
  type Volume,
  type VolumeUser,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

import { isGlobal, serviceClaims } from '../../core/tasks/claims.ts';
import { mayHaveData } from '../../storage/copies/locate.ts';
import { precondition } from '../../storage/copies/transfer-plan.ts';
import { VolumeIndex } from '../../storage/copies/volume-index.ts';
import { objectsOfStack } from '../stacks/stack-prune.ts';
import { readyNodesNamed } from '../volumes/target-node.ts';
import type { StackVolumeCopy } from './choose-backup.ts';
import { claimsOn, savedData, type SavedData, type SavedUse } from './saved-data.ts';
import { belongsTo, writingSpecOf, type Omission } from './saved-stack.ts';
import type { StackCopy } from './stack-copy.ts';

export interface DataRequest {
  /** The name of the stack in the backup. */
  readonly stack: string;
  readonly backup: string;
  /** Whether the user named the backup. Otherwise it must have the newest data. */
  readonly isSelected: boolean;
  /** The cluster state in the backup. */
  readonly saved: ReadTx;
  /** The copies of all backups. */
  readonly copies: readonly StackVolumeCopy[];
  readonly allowMissing?: boolean | undefined;
}

export interface PlannedData {
  readonly copy: StackVolumeCopy;
  /** The record of the volume at the time of the backup. */
  readonly origin: Volume;
  readonly name: string;
  readonly users: VolumeUser[];
}

interface DataPlan extends Pick<StackRestore, 'emptyVolumes'> {
  readonly restores: PlannedData[];
  readonly omitted: Omission[];
}

/** @throws SwarmError `failed_precondition` for the field `allowMissing` if the backup lacks a volume. */
export function planData(tx: ReadTx, request: DataRequest, stackCopy: StackCopy | undefined): DataPlan {
  const { stack, saved, backup, copies } = request;
  const index = new VolumeIndex(tx);
  // The mark may come from a wrong check command, and staging verifies the files again.
  const triesDamaged = request.isSelected && request.allowMissing !== true;
  const held = copies.filter((copy) => copy.backup === backup);
  const data = savedData(
    saved,
    held.filter((copy) => triesDamaged || copy.isDamaged !== true),
  )
    .map((each) => ({ ...each, uses: each.uses.filter(({ service }) => belongsTo(stack, service.spec)) }))
    .filter(({ uses }) => uses.length > 0);
  const services = objectsOfStack(saved, stack).services.map((each) => ({
    ...each,
    spec: writingSpecOf(saved, each, held),
  }));
  const restores: PlannedData[] = [];
  const skipped = untrackedVolumes(saved, services);
  const missing: string[] = [];
  for (const each of data.filter(({ volume }) => !skipped.has(volume.name))) {
    const { volume, uses, copy } = each;
    const reason = skipReason(index, each, stackCopy === undefined ? stack : undefined);
    if (reason !== undefined) {
      skipped.set(`${volume.name} on ${volume.nodeName}`, reason);
    } else if (copy === undefined) {
      missing.push(volume.name);
    } else {
      restores.push({ copy, origin: volume, ...targetOf(volume, uses, stackCopy) });
    }
  }
  // No task had used these volumes at the time of the backup, so what they hold now is newer.
  const unused = services
    .flatMap((service) => serviceClaims(service).map(({ name }) => name))
    .filter((name) => !skipped.has(name) && !data.some(({ volume }) => volume.name === name));
  missing.push(...unused.filter((name) => index.copies(name).some(mayHaveData)));
  if (missing.length > 0 && request.allowMissing !== true) {
    throw missingError(request, missing, restores);
  }
  missing.forEach((name) => skipped.set(name, 'the backup has no intact copy of it'));
  const effect = stackCopy === undefined ? 'it keeps its current data' : 'the copy gets none of its data';
  const omitted = [...skipped].map(([name, reason]): Omission => ({
    kind: 'volume',
    name,
    reason: `${reason}; ${effect}`,
  }));
  const mustStayEmpty = unused.length > 0 && stackCopy === undefined && request.allowMissing !== true;
  return {
    restores,
    ...(mustStayEmpty && { emptyVolumes: [...new Set(unused)] }),
    omitted: stackCopy === undefined ? [...omitted, ...services.flatMap(hostPathsOf)] : omitted,
  };
}

/** Returns the volumes that backups never contain, each with the reason. */
function untrackedVolumes(saved: ReadTx, services: readonly Service[]): Map<string, string> {
  const index = new VolumeIndex(saved);
  return new Map(
    services
      .flatMap((service) => serviceClaims(service))
      .flatMap(({ name, storage }) => {
        const kinds = [storage, ...index.copies(name).flatMap(({ observed }) => observed?.storage ?? [])];
        const kind = kinds.find((each) => each !== 'local');
        return kind === undefined ? [] : [[name, `backups exclude ${kind} storage`]];
      }),
  );
}

function hostPathsOf({ spec, foundData }: Service): Omission[] {
  return (spec.task.container.mounts ?? []).flatMap(({ type, source = '', readOnly }) =>
    type === 'bind' &&
    readOnly !== true &&
    !source.endsWith('.sock') &&
    foundData?.paths.includes(source) !== true &&
    dataDirectoryOf(source, spec.labels) === undefined
      ? {
          kind: 'mount',
          name: `${source} of ${spec.name}`,
          reason: 'it is not a data directory; it keeps its current data',
        }
      : [],
  );
}

/** `replacedStack` is absent for a copy. */
function skipReason(
  index: VolumeIndex,
  { volume, uses }: SavedData<unknown>,
  replacedStack: string | undefined,
): string | undefined {
  if (
    uses.every(({ service }) => isGlobal(service)) &&
    readyNodesNamed(index.tx, volume.nodeName).length === 0
  ) {
    return 'it belongs to a global service, and its node is not ready';
  }
  if (
    replacedStack === undefined &&
    isDataDirectory(volume.name) &&
    uses.every(({ claim }) => claim.isFound)
  ) {
    return 'it is a host path of the original';
  }
  if (replacedStack === undefined || uses.some(({ claim }) => claim.isWritable)) {
    return undefined;
  }
  const owner = index.servicesOf(volume.name).find(({ spec }) => !belongsTo(replacedStack, spec));
  return owner && `the stack only reads it, and ${owner.spec.name} uses it`;
}

function targetOf(
  volume: Volume,
  uses: readonly SavedUse[],
  stackCopy: StackCopy | undefined,
): Pick<PlannedData, 'name' | 'users'> {
  const users = uses.map(({ service: { spec }, slot }) => ({
    service: stackCopy?.nameOf(spec.name) ?? spec.name,
    slot,
  }));
  const [use] = uses;
  if (stackCopy === undefined || use === undefined) {
    return { name: volume.name, users };
  }
  const { service, slot, claim } = use;
  // A template in the name expands differently for the copy.
  const spec = stackCopy.definition.services.find((each) => each.spec.name === users[0]?.service)?.spec;
  const name = isDataDirectory(volume.name)
    ? stackCopy.pathOf(volume.name)
    : spec &&
      claimsOn(volume, { service: { ...service, spec }, slot }).find(
        ({ mount }) => mount.target === claim.mount.target,
      )?.name;
  if (name === undefined) {
    throw precondition(
      `cannot derive a name for the copy of ${volume.name}; use "swarm volume restore --as"`,
    );
  }
  return { name, users };
}

function missingError(
  { backup, copies }: DataRequest,
  missing: readonly string[],
  restores: readonly PlannedData[],
): SwarmError {
  const needed = [...Map.groupBy([...missing, ...restores.map(({ copy }) => copy.name)], (name) => name)];
  const complete = [
    ...Map.groupBy(
      copies.filter(({ isDamaged }) => isDamaged !== true),
      (copy) => copy.backup,
    ),
  ]
    .filter(
      ([other, held]) =>
        other !== backup &&
        needed.every(([name, { length }]) => held.filter((copy) => copy.name === name).length >= length),
    )
    .map(([other]) => other)
    .sort()
    .at(-1);
  const other = complete === undefined ? '' : `select the last complete backup with --from ${complete}, or `;
  const message = `${backup} has no intact copy of ${[...new Set(missing)].join(', ')}; ${other}restore the rest with --allow-missing`;
  return new SwarmError('failed_precondition', message, {
    fields: [{ path: 'allowMissing', code: 'required', message }],
  });
}
