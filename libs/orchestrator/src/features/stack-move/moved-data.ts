// Decides what happens to each volume and data directory of a stack that moves to another project.
import {
  isDataDirectory,
  isPluginDriver,
  volumeOptionsDigest,
  type Volume,
  type VolumeClaim,
  type VolumeUser,
} from '@skep/model';
import { projectOf, type ReadTx } from '@skep/store';

import { isGlobal, serviceClaims } from '../../core/tasks/claims.ts';
import { volumeSourcesOf } from '../../storage/bindings/needed-volumes.ts';
import { problemOf } from '../../storage/copies/copy-problems.ts';
import { meetsConstraints } from '../../storage/copies/locate.ts';
import { precondition } from '../../storage/copies/transfer-plan.ts';
import { VolumeIndex } from '../../storage/copies/volume-index.ts';
import { describeProblem, isCopyLost } from '../../storage/copies/wait-reasons.ts';
import { claimsOn, outsideUsers } from '../stack-restore/saved-data.ts';
import type { MovedService, MovedStack } from './moved-stack.ts';

export interface MovedData {
  readonly source: Volume;
  readonly name: string;
  /** The slots of the moved services that are bound to it. */
  readonly users: VolumeUser[];
  /** `copy`: the node copies the files to the new name. `keep`: the files stay at their path or device. */
  readonly method: 'copy' | 'keep';
}

interface Use {
  readonly service: MovedService;
  readonly slot: number;
  readonly claim: VolumeClaim;
  readonly isBound: boolean;
}

/** @throws SwarmError `failed_precondition` if the stack would start without some of its data. */
export function movedData(tx: ReadTx, moved: MovedStack): MovedData[] {
  moved.services.forEach(assertStableNames);
  const index = new VolumeIndex(tx);
  const data = tx
    .list('volume')
    .filter(({ nodeId }) => nodeId !== '')
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .flatMap((copy) => {
      const [use, ...others] = usesOf(copy, moved.services);
      return use === undefined ? [] : planCopy(index, moved, copy, [use, ...others]);
    });
  const names = [
    ...data.map(({ name }) => name),
    ...moved.services.flatMap(({ original, spec }) => serviceClaims({ ...original, spec })).map(nameOf),
  ];
  for (const name of new Set(names.filter((each) => !isDataDirectory(each)))) {
    assertNameIsFree(index, name, data);
  }
  return data;
}

const nameOf = ({ name }: VolumeClaim): string => name;

function assertStableNames({ original }: MovedService): void {
  const { spec } = original;
  if (volumeSourcesOf(spec).some((source) => source.includes('.Service.ID'))) {
    throw precondition(
      `a volume name of ${spec.name} contains the service ID, which a move would change; use a name without it`,
    );
  }
  const plugin = serviceClaims(original).find(({ mount }) => isPluginDriver(mount.volume?.driver?.name));
  if (plugin !== undefined) {
    throw precondition(
      `the plugin of volume ${plugin.name} finds its data by name, which a move would change; deploy the stack in the other project, and copy the data with the plugin's tools`,
    );
  }
}

/** A copy that no slot is bound to moves too, because a task could start on it. */
function usesOf(copy: Volume, services: readonly MovedService[]): Use[] {
  return services.flatMap((service) => {
    const { original } = service;
    const bound = (copy.users ?? []).filter((user) => user.service === original.spec.name);
    const unbound = copy.stale === undefined ? [isGlobal(original) ? 0 : 1] : [];
    return (bound.length > 0 ? bound.map(({ slot }) => slot) : unbound).flatMap((slot) => {
      const claim = claimsOn(copy, { service: original, slot }).find(({ name }) => name === copy.name);
      const isBound = bound.length > 0;
      return claim === undefined || (claim.isFound === true && !isBound)
        ? []
        : { service, slot, claim, isBound };
    });
  });
}

function planCopy(index: VolumeIndex, moved: MovedStack, source: Volume, uses: [Use, ...Use[]]): MovedData {
  const [outsider] = outsideUsers(index, moved.stack, source.name);
  if (outsider !== undefined) {
    throw precondition(
      `service ${outsider} also uses ${source.name}, which cannot be in two projects; remove its mount first`,
    );
  }
  const problem = problemOf(index, source);
  if (problem !== undefined) {
    throw precondition(`${describeProblem(source, problem)}; see "swarm volume inspect ${source.name}"`);
  }
  const hasOptions = source.observed?.optionsDigest !== undefined || source.observed?.storage === 'network';
  const method = isDataDirectory(source.name) || hasOptions ? 'keep' : 'copy';
  if (method === 'copy') {
    assertCanCopy(index.tx, source);
  } else if (!isDataDirectory(source.name)) {
    uses.forEach((use) => assertFindsStorage(index.tx, source, use));
  }
  const users = uses
    .filter(({ isBound }) => isBound)
    .map(({ service, slot }) => ({ service: service.spec.name, slot }));
  return { source, name: newNameOf(index.tx, moved, source, uses), users, method };
}

/** A template in the name expands differently in the new project. */
function newNameOf(tx: ReadTx, moved: MovedStack, source: Volume, uses: readonly Use[]): string {
  const names = uses.map(
    ({ service: { original, spec }, slot, claim }) =>
      claimsOn(source, { service: { ...original, spec }, slot }).find(
        ({ mount }) => mount.target === claim.mount.target,
      )?.name,
  );
  const [name, other] = new Set(names);
  if (
    name === undefined ||
    other !== undefined ||
    !(name === source.name || projectOf(tx, name) === moved.to)
  ) {
    throw precondition(
      `cannot derive one name in project ${moved.to} for volume ${source.name}; use a name without a template`,
    );
  }
  return name;
}

function assertCanCopy(tx: ReadTx, source: Volume): void {
  const { name, nodeName } = source;
  if (isCopyLost(tx, source)) {
    throw precondition(
      `${nodeName}, which has volume ${name}, is unavailable; bring it back online, or restore the volume with "swarm volume restore ${name}"`,
    );
  }
  if (source.observed === undefined || source.expectedDataId !== undefined) {
    throw precondition(`${nodeName} has not reported volume ${name} yet; try again`);
  }
}

/** The node creates the new volume from the mount alone, so the mount must select the same storage. */
function assertFindsStorage(tx: ReadTx, { name, nodeName, observed }: Volume, { service, claim }: Use): void {
  const { original } = service;
  const options = volumeOptionsDigest(claim.mount.volume?.driver?.options);
  if (options === undefined || options !== observed?.optionsDigest) {
    throw precondition(
      `volume ${name} has a plugin or driver options that its mount in ${original.spec.name} lacks; add the options to the Compose file, and deploy it`,
    );
  }
  const nodes = tx.list('node').filter(({ id }) => meetsConstraints(tx, original, id));
  if (observed.storage === 'device' && !isGlobal(original) && nodes.length > 1) {
    throw precondition(
      `volume ${name} is on a device of ${nodeName}; first add the constraint node.hostname==${nodeName} to ${original.spec.name}`,
    );
  }
}

/** Only the remains of an earlier move of the same data are overwritten. */
function assertNameIsFree(index: VolumeIndex, name: string, data: readonly MovedData[]): void {
  const isRemainder = ({ stale, observed }: Volume): boolean =>
    stale?.reason === 'incomplete' ||
    (stale?.reason === 'moved' &&
      data.some((each) => each.source.observed?.lineage?.dataId === observed?.lineage?.dataId));
  const isSameStorage = ({ observed }: Volume): boolean =>
    observed?.optionsDigest !== undefined &&
    data.some((each) => each.name === name && each.source.observed?.optionsDigest === observed.optionsDigest);
  const taken = index.copies(name).find((copy) => !isRemainder(copy) && !isSameStorage(copy));
  const [user] = index.servicesOf(name);
  if (user !== undefined) {
    throw precondition(`service ${user.spec.name} already uses a volume ${name}; rename one of the volumes`);
  }
  if (taken !== undefined) {
    throw precondition(
      `${taken.nodeName} already has a volume ${name}; check it, and remove it with "swarm volume rm ${name} --node ${taken.nodeName}"`,
    );
  }
}
