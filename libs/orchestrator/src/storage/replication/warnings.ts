// What a change of the replication settings means for the data and for the tasks.
import { formatDurationMs } from '@skep/kernel';
import { isNodeLocal, type Service } from '@skep/model';
import { STANDBYS_LABEL, replicationSettingsOf } from '@skep/model/replication';
import { FAILOVER_LABEL, hasAutomaticFailover } from '@skep/model/task-lease';

import { isBinding, mayHaveData } from '../copies/locate.ts';
import type { VolumeIndex } from '../copies/volume-index.ts';
import {
  usedVolumes,
  volumeTitle,
  warning,
  type UsedVolume,
  type VolumeWarning,
} from '../copies/warnings-context.ts';
import { wantsSet } from './set-members.ts';

const localVolumes = (index: VolumeIndex, service: Service): UsedVolume[] =>
  usedVolumes(index, service).filter(
    ({ claim, copies }) => isNodeLocal(claim) && copies.every((copy) => isBinding(claim, copy)),
  );

const titlesOf = (used: readonly UsedVolume[]): string =>
  used
    .slice(0, 3)
    .map(({ claim }) => volumeTitle(claim))
    .join(' and ');

const standbysOf = (service: Service | undefined): number =>
  replicationSettingsOf(service?.spec.labels).standbys;

/** The lasting properties of a service's settings. */
export function replicationWarnings(index: VolumeIndex, service: Service): VolumeWarning[] {
  const used = localVolumes(index, service);
  if (used.length === 0) {
    return [];
  }
  const peers = [...new Set(used.flatMap(({ claim }) => index.servicesOf(claim.name)))].filter(
    ({ id }) => id !== service.id,
  );
  const standbys = Math.max(...[service, ...peers].map(standbysOf));
  const others = index.tx.list('node').length - 1;
  const warnings: VolumeWarning[] = [];
  const add = (code: string, text: string): number => warnings.push(warning(code, service, text));
  const plain = used.filter(({ copies }) =>
    copies.some((copy) => mayHaveData(copy) && !copy.observed?.setId),
  );
  if (wantsSet(service) && plain.length > 0) {
    add(
      'conversion',
      `${titlesOf(plain)} is copied on its node, which needs space for both copies, and then the task restarts once`,
    );
  }
  if (standbysOf(service) > others) {
    add(
      'few_nodes',
      `${STANDBYS_LABEL} is ${String(standbys)}, but the cluster has ${String(others)} other nodes; add nodes`,
    );
  }
  if (!hasAutomaticFailover(service.spec)) {
    return warnings;
  }
  const manual = peers.find(({ spec }) => !hasAutomaticFailover(spec));
  if (standbys === 0) {
    add(
      'no_standby',
      `the task cannot fail over without ${titlesOf(used)}; add the label ${STANDBYS_LABEL}=1`,
    );
  } else if (manual === undefined) {
    const lag = formatDurationMs(replicationSettingsOf(service.spec.labels).maxLagMs);
    add(
      'async',
      `an automatic failover loses the writes that no standby has received, and accepts a lag of up to ${lag}`,
    );
  } else {
    add(
      'manual_peer',
      `the failover waits for a user, because ${manual.spec.name} shares a volume and lacks ${FAILOVER_LABEL}=automatic`,
    );
  }
  return warnings;
}

export function removedStandbyWarnings(
  index: VolumeIndex,
  before: Service | undefined,
  after: Service,
): VolumeWarning[] {
  const used = localVolumes(index, after);
  const isKept = used.some(({ claim }) => index.servicesOf(claim.name).some((each) => standbysOf(each) > 0));
  return standbysOf(before) > 0 && standbysOf(after) === 0 && used.length > 0 && !isKept
    ? [
        warning(
          'standbys_removed',
          after,
          `the standbys of ${titlesOf(used)} are deleted; to keep them, keep the label ${STANDBYS_LABEL}`,
        ),
      ]
    : [];
}
