import type { StackSpecs } from '@skep/compose';
import type { FieldProblem, Plan } from '@skep/contract';
import { isSwarmError, type SwarmError } from '@skep/kernel';
import type { WriteTx } from '@skep/store';
import type { ChangesState } from '../state/state-access.ts';
import type { Requester, StackPorts } from './stack-ports.ts';

/** The same as for the API's writes. */
const TIMEOUT_MS = 5_000;

/** Aborts a transaction and carries its result. */
class DryRunResult<T> extends Error {
  readonly value: T;

  constructor(value: T) {
    super('the transaction was a dry run');
    this.value = value;
  }
}

/** Runs a transaction on the leader's latest state and discards it, so a plan comes from the code that applies it. */
export async function dryRun<T>(
  state: ChangesState,
  { actor, requestId }: Requester,
  fn: (tx: WriteTx) => T,
): Promise<T> {
  try {
    await state.update({ actor, requestId, timeoutMs: TIMEOUT_MS }, (tx) => {
      throw new DryRunResult(fn(tx));
    });
  } catch (error: unknown) {
    if (error instanceof DryRunResult) {
      return (error as DryRunResult<T>).value;
    }
    throw error;
  }
  throw new Error('a dry run was committed');
}

/** A dry run that also reports new host access. `positions` locates it in the Compose file. */
export function dryRunWithReview<C extends Requester, T>(
  ports: StackPorts<C>,
  caller: C,
  fn: (tx: WriteTx) => T,
  positions?: StackSpecs['hostAccessPositions'],
): Promise<{ readonly value: T } & Pick<Plan, 'warnings' | 'blockers'>> {
  return dryRun(ports, caller, (tx) => {
    const before = tx.list('service');
    return { value: fn(tx), ...ports.authorizer.reviewHostAccess(tx, caller, before, positions) };
  });
}

/** Converts an error of the request to the blockers of a plan. Rethrows errors of the cluster. */
export function toBlockers(error: unknown): FieldProblem[] {
  if (!isSwarmError(error) || !BLOCKING.has(error.code)) {
    throw error;
  }
  if (error.fields.length > 0) {
    return error.fields.map((field) => ({ ...field }));
  }
  return [{ path: '', code: error.code, message: error.message }];
}

const BLOCKING: ReadonlySet<SwarmError['code']> = new Set([
  'invalid_argument',
  'not_found',
  'already_exists',
  'name_conflict',
  'failed_precondition',
  'resource_exhausted',
  'unimplemented',
  'too_large',
]);
