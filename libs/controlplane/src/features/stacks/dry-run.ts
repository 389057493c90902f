import type { StackSpecs } from '@skep/compose';
import type { FieldProblem, Plan } from '@skep/contract';
import { runStepsInSlices } from '@skep/io/concurrency';
import { isSwarmError, takeSteps, type Steps, type SwarmError } from '@skep/kernel';
import { QUOTA_REASON, reviewAdmission } from '@skep/orchestrator/admin/projects/quota';
import type { WriteTx } from '@skep/store';

import type { ChangesState } from '../../consensus/state/state-access.ts';
import type { Requester, StackPorts } from './stack-ports.ts';

/** The same as for the API's writes. */
const TIMEOUT_MS = 5_000;
/** A step handles one object. */
export const STEPS_PER_SLICE = 64;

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

/** Like {@link dryRun}, and yields to the event loop between slices. All steps see the same state. */
export async function dryRunInSteps<C extends Requester, T>(
  ports: StackPorts<C>,
  caller: C,
  fn: (tx: WriteTx) => Steps<T>,
): Promise<T> {
  const finish = await dryRun(ports, caller, (tx): (() => T | Promise<T>) => {
    const steps = fn(tx);
    const first = takeSteps(steps, STEPS_PER_SLICE);
    if (first.done === true) {
      return () => first.value;
    }
    tx.detach();
    return () => runStepsInSlices(steps, STEPS_PER_SLICE, () => ports.yieldToEventLoop());
  });
  return finish();
}

/** A dry run that also reports new host access and violations of quotas. `stack` locates them in the Compose file. */
export function dryRunWithReview<C extends Requester, T>(
  ports: StackPorts<C>,
  caller: C,
  fn: (tx: WriteTx) => Steps<T>,
  stack?: Pick<StackSpecs, 'hostAccessPositions' | 'fieldPositions'>,
): Promise<{ readonly value: T } & Pick<Plan, 'warnings' | 'blockers'>> {
  return dryRunInSteps(ports, caller, function* (tx) {
    const before = tx.list('service');
    const value = yield* fn(tx);
    const { warnings, blockers } = ports.authorizer.reviewHostAccess(
      tx,
      caller,
      before,
      stack?.hostAccessPositions,
    );
    const violations = reviewAdmission(tx).map(({ service, path, message }) => ({
      path,
      code: QUOTA_REASON,
      message,
      ...(stack && service !== undefined ? positionOf(service, path, stack.fieldPositions) : {}),
    }));
    return { value, warnings, blockers: [...blockers, ...violations] };
  });
}

/** Returns the position of a service's field in the Compose file, or else that of the service. */
export function positionOf(
  service: string,
  path: string,
  positions: StackSpecs['fieldPositions'],
): Pick<FieldProblem, 'line' | 'column'> | undefined {
  return positions.get(`${service} ${path.split('[')[0] ?? ''}`) ?? positions.get(`${service} `);
}

/** Adapts a short transaction to the functions that take steps. */
export function inOneStep<T>(fn: (tx: WriteTx) => T): (tx: WriteTx) => Steps<T> {
  return function* (tx) {
    yield;
    return fn(tx);
  };
}

/** Converts an error of the request to the blockers of a plan. Rethrows errors of the cluster. */
export function toBlockers(error: unknown): FieldProblem[] {
  if (!isRequestError(error)) {
    throw error;
  }
  if (error.fields.length > 0) {
    return error.fields.map((field) => ({ ...field }));
  }
  return [{ path: '', code: error.code, message: error.message }];
}

/** Whether the request caused an error, and not the state of the managers. */
export const isRequestError = (error: unknown): error is SwarmError =>
  isSwarmError(error) && BLOCKING.has(error.code);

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
