import {
  CONCURRENT_WRITES_LABEL,
  isLabelSet,
  isNodeLocal,
  type Service,
  type VolumeClaim,
} from '@skep/model';
import { replicationSettingsOf } from '@skep/model/replication';
import type { ReadTx } from '@skep/store';

import {
  claimsOf,
  concurrentTasks,
  exclusiveClaims,
  isGlobal,
  serviceClaims,
} from '../../core/tasks/claims.ts';
import { specChange } from '../../core/tasks/spec-change.ts';
import { isBinding, locate, mayHaveData, meetsConstraints } from '../copies/locate.ts';
import { VolumeIndex, isFailoverEnabled } from '../copies/volume-index.ts';
import { nodeNames } from '../copies/wait-reasons.ts';
import {
  displayName,
  isBoundTo,
  mountsOf,
  usedVolumes,
  volumeTitle,
  warning,
  type UsedVolume,
  type VolumeWarning,
} from '../copies/warnings-context.ts';
import { removedStandbyWarnings, replicationWarnings } from '../replication/warnings.ts';
import { labelWarnings } from './warnings-directories.ts';
import { changedMountWarnings, retainedVolumeWarnings, optionWarnings } from './warnings-mounts.ts';
import { otherStackWarnings, secondWriterWarnings, startsEmptyWarnings } from './warnings-owners.ts';

/**
 * The risks to data in the creation (no `before`), update or removal (no `after`) of a service. `tx` already has the change.
 * A lasting property, such as one copy for each replica, is reported only by the change that introduces it.
 */
export function volumeWarnings(
  tx: ReadTx,
  before: Service | undefined,
  after: Service | undefined,
  index = new VolumeIndex(tx),
): VolumeWarning[] {
  if (after === undefined) {
    return before === undefined ? [] : retainedVolumeWarnings(index, before);
  }
  const change = before === undefined ? 'replace' : specChange(before.spec, after.spec);
  if (change === 'none') {
    return [];
  }
  const introduced = (check: Check): VolumeWarning[] => {
    const existing = new Set(before && check(index, before).map(({ message }) => message));
    return check(index, after).filter(({ message }) => !existing.has(message));
  };
  const onRollout = (check: Check): VolumeWarning[] =>
    change === 'replace' ? check(index, after) : introduced(check);
  return [
    ...missingWarnings(index, before, after),
    ...optionWarnings(index, before, after),
    ...(before === undefined
      ? [secondWriterWarnings, startsEmptyWarnings].flatMap(introduced)
      : changedMountWarnings(index, before, after)),
    ...[orderWarnings, failoverWarnings, copyWarnings].flatMap(onRollout),
    ...[otherStackWarnings, labelWarnings, replicaWarnings, sharingWarnings].flatMap(introduced),
    ...introduced(replicationWarnings),
    ...removedStandbyWarnings(index, before, after),
  ];
}

type Check = (index: VolumeIndex, service: Service) => VolumeWarning[];

const isWritableLocal = (claim: VolumeClaim): boolean => claim.isWritable && isNodeLocal(claim);
const isSingle = (service: Service): boolean => !isGlobal(service) && concurrentTasks(service) === 1;

/** Only a change that adds the mount is rejected, so that a service whose volume is gone can still be changed. */
function missingWarnings(index: VolumeIndex, before: Service | undefined, after: Service): VolumeWarning[] {
  const wasMounted = ({ mount }: VolumeClaim): boolean =>
    before !== undefined && mountsOf(before).some(({ source }) => source === mount.source);
  return usedVolumes(index, after)
    .map(({ claim }) => claim)
    .filter(({ isExternal, isPerNode, name }) => isExternal && !isPerNode && index.copies(name).length === 0)
    .filter(() => concurrentTasks(after) > 0)
    .map((claim) => {
      const missing = `external volume ${claim.name} does not exist on any node`;
      const remedy = `run "docker volume create ${claim.name}" on the node that should hold it`;
      if (isFailoverEnabled(index.tx)) {
        return warning('missing', after, `${missing}, so tasks start with an empty one; ${remedy}`);
      }
      const flag = wasMounted(claim) ? { isWaiting: true } : { isBlocker: true };
      return { ...warning('missing', after, `${missing}; ${remedy}`), ...flag };
    });
}

function orderWarnings(_index: VolumeIndex, service: Service): VolumeWarning[] {
  const { update, rollback, labels } = service.spec;
  if (update?.order !== 'start-first' && rollback?.order !== 'start-first') {
    return [];
  }
  const isConcurrent = isLabelSet(labels, CONCURRENT_WRITES_LABEL);
  const claims = isConcurrent ? serviceClaims(service).filter(isWritableLocal) : exclusiveClaims(service);
  if (claims.length === 0) {
    return [];
  }
  const titles = claims.map(volumeTitle).join(' and ');
  const text = isConcurrent
    ? `with start-first, the old and the new task both write to ${titles}, which corrupts most databases; remove the label ${CONCURRENT_WRITES_LABEL} to prevent it`
    : `start-first runs as stop-first, because two tasks would write to ${titles}; if that is safe, label the service ${CONCURRENT_WRITES_LABEL}`;
  return [warning(isConcurrent ? 'concurrent_writes' : 'stop_first', service, text)];
}

function eligibleNodeIds({ tx }: VolumeIndex, service: Service): string[] {
  return tx
    .list('node')
    .map(({ id }) => id)
    .filter((id) => meetsConstraints(tx, service, id));
}

function failoverWarnings(index: VolumeIndex, service: Service): VolumeWarning[] {
  if (!serviceClaims(service).some(isWritableLocal) || !isSingle(service) || !isFailoverEnabled(index.tx)) {
    return [];
  }
  if (replicationSettingsOf(service.spec.labels).standbys > 0) {
    return [];
  }
  const eligible = eligibleNodeIds(index, service);
  return usedVolumes(index, service).flatMap(({ claim, copies }) => {
    if (!isWritableLocal(claim) || copies.some((copy) => !isBinding(claim, copy))) {
      return [];
    }
    const bound = copies.filter((copy) => isBoundTo(copy, service) && mayHaveData(copy));
    if (bound.length > 0 && eligible.length > 0 && !bound.some(({ nodeId }) => eligible.includes(nodeId))) {
      const text = `the constraints exclude ${nodeNames(bound)}, so the task starts without the data in ${volumeTitle(claim)}; run "swarm volume move ${displayName(claim)}" first`;
      return [warning('left_behind', service, text)];
    }
    const text = `if its node is down or drained, the task starts elsewhere without the data in ${volumeTitle(claim)}; to make it wait, run "swarm update --volume-failover=false"`;
    return eligible.length > 1 ? [warning('failover', service, text)] : [];
  });
}

/** Several nodes have different data under the name of a volume that one task uses. */
function copyWarnings(index: VolumeIndex, service: Service): VolumeWarning[] {
  const check = ({ claim, task, copies: all }: UsedVolume): VolumeWarning[] => {
    const copies = all.filter((copy) => isBinding(claim, copy) && mayHaveData(copy));
    const distinct = new Set(copies.map(({ id, observed }) => observed?.copyId ?? id));
    const isExpected = copies.every((copy) => index.boundServices(copy).length > 0);
    if (distinct.size < 2 || isExpected) {
      return [];
    }
    const { required = [], wait } = locate(index, { service, task, claim });
    const use = required.length === 1 ? `, and the task uses the one on ${nodeNames(required)}` : '';
    const text = `${volumeTitle(claim)} has different copies on ${nodeNames(copies)}${use}; choose with "swarm volume use ${displayName(claim)} --node NODE"`;
    return [{ ...warning('copies', service, text), ...(wait === undefined ? {} : { isWaiting: true }) }];
  };
  return isSingle(service)
    ? usedVolumes(index, service)
        .filter(({ claim }) => claim.isFound !== true)
        .flatMap(check)
    : [];
}

function replicaWarnings(index: VolumeIndex, service: Service): VolumeWarning[] {
  if (!isGlobal(service) && concurrentTasks(service) < 2) {
    return [];
  }
  const isPerSlot = ({ name }: VolumeClaim): boolean =>
    !claimsOf(service, { spec: service.spec.task, slot: 2 }).some((other) => other.name === name);
  const remedy = 'for shared data, use a network volume (NFS)';
  return serviceClaims(service)
    .filter(({ isFound }) => isFound !== true)
    .filter((claim) => isWritableLocal(claim) && index.copies(claim.name).every((c) => isBinding(claim, c)))
    .flatMap((claim) => {
      if (isGlobal(service)) {
        const text = `each node has its own copy of ${volumeTitle(claim)}; ${remedy}`;
        return [warning('per_node', service, text)];
      }
      if (isPerSlot(claim)) {
        const text = `each replica has its own volume ${claim.mount.source ?? ''} and stays on the node that has it; "swarm volume move" moves one`;
        return [warning('per_slot', service, text)];
      }
      const text =
        sharers(index, claim).length > 1
          ? `all replicas write to one copy of ${volumeTitle(claim)} on one node; if that is not safe, run one replica`
          : `replicas on different nodes have separate copies of ${volumeTitle(claim)}, and replicas on one node share one; ${remedy}`;
      return [warning('per_node', service, text)];
    });
}

const sharers = (index: VolumeIndex, { name }: VolumeClaim): Service[] =>
  index.servicesOf(name).filter((service) => !isGlobal(service));

/** The message is the same for all services of a group, so that a plan can show it once. */
function sharingWarnings(index: VolumeIndex, service: Service): VolumeWarning[] {
  return (isGlobal(service) ? [] : serviceClaims(service)).flatMap((claim) => {
    if (
      claim.isFound === true ||
      !isNodeLocal(claim) ||
      index.copies(claim.name).some((copy) => !isBinding(claim, copy))
    ) {
      return [];
    }
    const group = [service, ...sharers(index, claim).filter(({ id }) => id !== service.id)];
    if (group.length < 2) {
      return [];
    }
    const names = group.map(({ spec }) => spec.name).sort();
    const shared = `${names.join(', ')} share ${volumeTitle(claim)}`;
    const eligible = group.map((each) => new Set(eligibleNodeIds(index, each)));
    const hasCommonNode = [...(eligible[0] ?? [])].some((id) => eligible.every((ids) => ids.has(id)));
    if (!hasCommonNode && eligible.every(({ size }) => size > 0)) {
      const message = `${shared}, but no node meets all their constraints; change the constraints, or use a network volume (NFS)`;
      return [{ code: 'volume_constraints', message }];
    }
    const message = `${shared}, so they run on one node; to spread them, use a network volume (NFS)`;
    return index.tx.list('node').length > 1 ? [{ code: 'volume_shared', message }] : [];
  });
}
