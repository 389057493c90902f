import { SwarmError, formatBytes } from '@skep/kernel';
import type { Task, TaskReason } from '@skep/model';

import type { HealthState } from '../../engine/api/container-api.ts';

/** Maximum length of a reason parameter. Enough for a path or the last line of a probe. */
const PARAM_CHARS_MAX = 200;

/** A task failure: an error message and a structured reason. */
export interface TaskFailure {
  readonly err: string;
  readonly reason: TaskReason;
}

/** Builds a reason, and omits empty parameters so that clients do not render blanks. */
function reason(code: string, params: Readonly<Record<string, string | undefined>> = {}): TaskReason {
  const present = Object.entries(params).flatMap(([name, value]) =>
    value === undefined || value === '' ? [] : [[name, value.slice(0, PARAM_CHARS_MAX)] as const],
  );
  return present.length === 0 ? { code } : { code, params: Object.fromEntries(present) };
}

/** Returns the registry of an image by Docker's rule: a first component with a dot or a colon, or `localhost`. */
function registryOf(image: string): string {
  const [first = '', ...rest] = image.split('/');
  return rest.length > 0 && (/[.:]/.test(first) || first === 'localhost') ? first : 'docker.io';
}

/** Records which of a task's images a pull error is about. */
export function withImage(error: unknown, image: string): unknown {
  return error instanceof SwarmError
    ? new SwarmError(error.code, error.message, { cause: error, details: { ...error.details, image } })
    : error;
}

/** Returns the reason for an engine error: the one in its details, or else one derived from its code. */
export function engineErrorReason(error: SwarmError, step: 'prepare' | 'start', task: Task): TaskReason {
  const { reason: code, params, image: pulled } = error.details;
  if (typeof code === 'string') {
    return reason(code, params as Readonly<Record<string, string>> | undefined);
  }
  const image = typeof pulled === 'string' ? pulled : task.spec.container.image;
  const source = { ref: image, registry: registryOf(image) };
  if (step === 'prepare') {
    switch (error.code) {
      case 'unauthenticated':
      case 'permission_denied':
        return reason('image.auth', source);
      case 'not_found':
        return reason('image.notfound', source);
      case 'resource_exhausted':
        return reason('image.ratelimit', source);
      case 'unavailable':
      case 'deadline_exceeded':
        return reason('image.network', source);
      default:
        break;
    }
  }
  return reason('start.runtime', { why: error.message });
}

/** Returns the reason for a container that failed to start, based on the exit code from the engine. */
export function startFailureReason(exitCode: number, error: string): TaskReason {
  switch (exitCode) {
    case 127:
      return reason('start.command');
    case 126:
      return reason('start.permission');
    default:
      return reason('start.runtime', { why: error });
  }
}

/** Includes the memory limit if there is one. Otherwise the node itself ran out of memory. */
export function outOfMemoryReason(task: Task): TaskReason {
  const limit = task.spec.resources?.limits?.memoryBytes;
  return reason('run.oom', { limit: limit === undefined ? undefined : formatBytes(limit) });
}

/** Returns the reason for a failed hook, with its last line of output. */
export function hookReason(failed: {
  readonly hook: string;
  readonly why: string;
  readonly exitCode: number | undefined;
  /** The formatted timeout, if the hook exceeded it. */
  readonly late?: string | undefined;
  readonly last: string | undefined;
}): TaskReason {
  const { hook, why, exitCode, late, last } = failed;
  const exit = exitCode === undefined ? undefined : String(exitCode);
  return reason('run.hook', { hook, why, exit, late, last });
}

/** Returns the reason for an unhealthy container, with the failing streak and the last line of probe output. */
export function unhealthyReason(health: HealthState | undefined): TaskReason {
  const lastLine = health?.log
    .at(-1)
    ?.output.split('\n')
    .map((line) => line.trim())
    .findLast((line) => line !== '');
  return reason('run.health', {
    n: health === undefined ? undefined : String(health.failingStreak),
    last: lastLine,
  });
}
