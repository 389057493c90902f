import type { FieldProblem } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import type { Service } from '@skep/model';
import { VolumeIndex, volumeWarnings } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';

/** A service before and after a change. `after` is absent for a removal. */
export interface ServiceUpdate {
  readonly before: Service | undefined;
  readonly after: Service | undefined;
  /** The plan already reports why tasks of the service would wait. */
  readonly isForecastWaiting?: boolean;
}

export interface VolumeProblems {
  readonly warnings: readonly FieldProblem[];
  readonly blockers: readonly FieldProblem[];
}

/** The volume warnings and blockers of one transaction, each message once. */
export function volumeProblems(
  tx: ReadTx,
  updates: readonly ServiceUpdate[],
  imageVolumes: (image: string) => readonly string[] | undefined,
): VolumeProblems {
  const context = { index: new VolumeIndex(tx), imageVolumes };
  const all = updates.flatMap(({ before, after, isForecastWaiting }) =>
    volumeWarnings(tx, before, after, context).filter(
      ({ isWaiting }) => isWaiting !== true || isForecastWaiting !== true,
    ),
  );
  const unique = [...new Map(all.map((each) => [each.message, each])).values()];
  const select = (blockers: boolean): FieldProblem[] =>
    unique
      .filter(({ isBlocker = false }) => isBlocker === blockers)
      .map(({ code, message }) => ({ path: 'task.container.mounts', code, message }));
  return { warnings: select(false), blockers: select(true) };
}

/** @throws SwarmError `failed_precondition` with every blocker as a field. */
export function assertNoBlockers({ blockers }: VolumeProblems): void {
  if (blockers.length > 0) {
    const message = blockers.map((blocker) => blocker.message).join('\n');
    throw new SwarmError('failed_precondition', message, { fields: blockers });
  }
}
