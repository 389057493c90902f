import { backoffMs } from '@skep/kernel';

import type { RestartPolicy } from '../../api/container-config.ts';

const BACKOFF_FIRST_MS = 100;
const BACKOFF_MAX_MS = 60_000;
/** A run of this length resets the backoff. */
const STEADY_RUN_MS = 10_000;

export interface RestartInput {
  readonly policy: RestartPolicy;
  readonly exitCode: number;
  readonly isStoppedByUser: boolean;
  readonly restartCount: number;
  readonly ranForMs: number;
  /** The backoff before the previous run, or 0 for the first run. */
  readonly lastBackoffMs: number;
}

/** Applies a restart policy to an exit, by Docker's rules. Returns undefined for no restart. */
export function decideRestart(input: RestartInput): { readonly backoffMs: number } | undefined {
  const { policy } = input;
  if (input.isStoppedByUser || policy.name === 'no') {
    return undefined;
  }
  if (policy.name === 'on-failure') {
    const retriesMax = policy.maximumRetryCount ?? 0;
    if (input.exitCode === 0 || (retriesMax > 0 && input.restartCount >= retriesMax)) {
      return undefined;
    }
  }
  const isSteady = input.ranForMs >= STEADY_RUN_MS || input.lastBackoffMs === 0;
  return {
    backoffMs: isSteady
      ? BACKOFF_FIRST_MS
      : backoffMs(1, { baseMs: input.lastBackoffMs, maxMs: BACKOFF_MAX_MS }),
  };
}

/** The state of a stopped container at engine startup. */
export interface StartupInput {
  readonly policy: RestartPolicy;
  /** It was running or restarting when the engine or the host stopped. */
  readonly wasUp: boolean;
  readonly exitCode: number;
  readonly isStoppedByUser: boolean;
  readonly restartCount: number;
}

/** Whether a stopped container starts with the engine, for example after a reboot. Follows Docker's rules. */
export function startsWithEngine(input: StartupInput): boolean {
  const { policy, isStoppedByUser } = input;
  switch (policy.name) {
    case 'always':
      return true;
    case 'unless-stopped':
      return !isStoppedByUser;
    case 'on-failure':
      return input.wasUp && decideRestart({ ...input, ranForMs: 0, lastBackoffMs: 0 }) !== undefined;
    case 'no':
      return false;
  }
}
