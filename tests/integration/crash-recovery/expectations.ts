/** Whether an operation took effect. An interrupted request leaves `maybe`. */
export type Outcome = 'no' | 'maybe' | 'yes';

/**
 * Container behavior. A `sleeper` runs forever, and an `ender` exits with a code. A `keeper` has the restart policy
 * `always`, and a `finisher` has `on-failure`.
 */
export type Role = 'sleeper' | 'ender' | 'keeper' | 'finisher';

/** The state that a client expects of one of its containers. */
export interface ExpectedContainer {
  readonly name: string;
  readonly role: Role;
  /** Exit code of an `ender`. A `finisher` exits with 0 and must not restart. */
  readonly exitCode: number;
  created: Outcome;
  started: Outcome;
  stopped: Outcome;
  removed: Outcome;
  /** Set once the client has seen the container running. */
  pid: number;
  /** Any exit is valid: the host lost power while the container ran, or an interrupted removal killed it. */
  isEndUnknown: boolean;
  /** The host lost power during a start. As in Docker, the process may have run although no record says so. */
  mayHaveRunUnrecorded?: boolean;
}

/** The fields of `GET /containers/<name>/json` that the test checks. */
export interface InspectedContainer {
  readonly Id: string;
  readonly RestartCount: number;
  readonly State: {
    readonly Status: string;
    readonly Pid: number;
    readonly ExitCode: number;
  };
}

/** Describes how a container violates its expected state, or returns null if it matches or still can. */
export function findViolation(
  expected: ExpectedContainer,
  found: InspectedContainer | undefined,
): string | null {
  if (found === undefined) {
    const mustExist = expected.created === 'yes' && expected.removed === 'no';
    return mustExist ? 'is lost' : null;
  }
  if (expected.created === 'no') {
    return 'was never created';
  }
  if (expected.removed === 'yes') {
    return 'exists although it was removed';
  }
  if (expected.started === 'no' && found.State.Status !== 'created') {
    return `is ${found.State.Status} although it was never started`;
  }
  return findRunViolation(expected, found);
}

function findRunViolation(
  expected: ExpectedContainer,
  { State: state, RestartCount }: InspectedContainer,
): string | null {
  if (expected.started !== 'yes' || expected.stopped === 'maybe' || expected.removed === 'maybe') {
    return null;
  }
  const isUp = state.Status === 'running' || state.Status === 'restarting';
  const ended = `${state.Status} with code ${String(state.ExitCode)}`;
  if (expected.role === 'keeper') {
    // With the policy `always`, even a stopped container restarts with the engine.
    return isUp || expected.stopped === 'yes' ? null : `should have been restarted, but is ${ended}`;
  }
  if (expected.stopped === 'yes') {
    return state.Status === 'exited' ? null : `was stopped and is ${state.Status}`;
  }
  if (expected.isEndUnknown) {
    return null;
  }
  if (expected.role === 'sleeper') {
    const isSame = expected.pid === 0 || expected.pid === state.Pid;
    return state.Status === 'running' && isSame
      ? null
      : `should still run with PID ${String(expected.pid)}, but is ${ended}`;
  }
  if (state.Status === 'running') {
    return null;
  }
  if (RestartCount > 0) {
    return `was started again ${String(RestartCount)} times`;
  }
  return state.Status === 'exited' && state.ExitCode === expected.exitCode ? null : `ended as ${ended}`;
}

/** Reports whether a container has to exit before its final state can be checked. */
export function isAwaitingExit(expected: ExpectedContainer, found: InspectedContainer | undefined): boolean {
  const exits = expected.role === 'ender' || expected.role === 'finisher';
  return exits && found !== undefined && found.State.Status === 'running';
}
