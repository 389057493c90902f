import type { FieldProblem } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import type { Service } from '@skep/model';
import { VolumeIndex, volumeWarnings } from '@skep/orchestrator';
import type { ReadTx, WriteTx } from '@skep/store';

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
export function volumeProblems(tx: ReadTx, updates: readonly ServiceUpdate[]): VolumeProblems {
  const index = new VolumeIndex(tx);
  const all = updates.flatMap(({ before, after, isForecastWaiting }) =>
    volumeWarnings(tx, before, after, index).filter(
      ({ isWaiting }) => isWaiting !== true || isForecastWaiting !== true,
    ),
  );
  const unique = uniqueByMessage(all);
  const select = (blockers: boolean): FieldProblem[] =>
    unique
      .filter(({ isBlocker = false }) => isBlocker === blockers)
      .map(({ code, message }) => ({ path: 'task.container.mounts', code, message }));
  return { warnings: select(false), blockers: select(true) };
}

/** Runs `check` on groups of `size` services, and counts one step for each service. */
export function* volumeProblemsInSteps(
  updates: readonly ServiceUpdate[],
  size: number,
  check: (group: readonly ServiceUpdate[]) => VolumeProblems,
): Generator<undefined, VolumeProblems, undefined> {
  const all: VolumeProblems[] = [];
  for (let index = 0; index < updates.length; index += 1) {
    if (index % size === 0) {
      all.push(check(updates.slice(index, index + size)));
    }
    yield;
  }
  return {
    warnings: uniqueByMessage(all.flatMap(({ warnings }) => warnings)),
    blockers: uniqueByMessage(all.flatMap(({ blockers }) => blockers)),
  };
}

function uniqueByMessage<T extends { readonly message: string }>(all: readonly T[]): T[] {
  return [...new Map(all.map((each) => [each.message, each])).values()];
}

/** @throws SwarmError `failed_precondition` with every blocker as a field. */
export function assertNoBlockers({ blockers }: VolumeProblems): void {
  if (blockers.length > 0) {
    const message = blockers.map((blocker) => blocker.message).join('\n');
    throw new SwarmError('failed_precondition', message, { fields: blockers });
  }
}

const RECORDED: ReadonlySet<string> = new Set([
  'volume_second_writer',
  'volume_other_stack',
  'volume_starts_empty',
]);

/** Records the warnings about the data of others as events: `docker stack deploy` prints none for a new service. */
export function recordVolumeWarnings(tx: WriteTx, { id, spec }: Service, { warnings }: VolumeProblems): void {
  for (const { code, message } of warnings.filter((warning) => RECORDED.has(warning.code))) {
    const target = { kind: 'service', id, name: spec.name } as const;
    tx.record({
      type: 'event',
      atMs: tx.nowMs,
      action: 'volume.warning',
      severity: 'warning',
      target,
      message,
      attributes: { warning: code, why: message },
    });
  }
}
