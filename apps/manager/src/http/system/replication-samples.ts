import { StandbyState } from '@skep/model';
import { lastNodeName, reportOf, type SetReports } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';

import type { Sample } from './gauges.ts';
import { firstByName } from './series-limit.ts';

/** A set is labelled with its first volume. Only the leader has reports, and so the lags. */
export function replicationSamples(tx: ReadTx, reports: SetReports): Sample[] {
  const sets = tx.list('volumeSet').filter(({ standbysWanted }) => standbysWanted > 0);
  return firstByName(sets, ({ volumes }) => volumes.join()).flatMap((set): Sample[] => {
    const labels = { volume: set.volumes[0] ?? '', set_id: set.id };
    const lags = set.standbys.flatMap(({ nodeId }): Sample | [] => {
      const { snapshot } = reportOf(reports, set, nodeId) ?? {};
      const node = lastNodeName(tx, nodeId);
      return snapshot === undefined
        ? []
        : {
            name: 'skep_volume_standby_lag_seconds',
            labels: { ...labels, node },
            value: snapshot.ageMs / 1000,
          };
    });
    return [
      { name: 'skep_volume_standbys_wanted', labels, value: set.standbysWanted },
      ...StandbyState.options.map((state): Sample => ({
        name: 'skep_volume_standbys',
        labels: { ...labels, state },
        value: set.standbys.filter((standby) => standby.state === state).length,
      })),
      ...lags,
    ];
  });
}
