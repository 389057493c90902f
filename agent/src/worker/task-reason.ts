import { SwarmError, formatBytes } from '@skep/kernel';
import type { Task, TaskReason } from '@skep/model';

import type { HealthState } from '../engine/api/container-api.ts';

/** Longest parameter that travels with a status: enough for a path or the last line of a probe. */
const PARAM_CHARS_MAX = 200;

/** Why a task has failed: a sentence for people who see it raw, and its reason. */
export interface TaskFailure {
  readonly err: string;
  readonly reason: TaskReason;
}

/** A reason with the parameters that are known; what is unknown stays out, so that nobody prints a gap. */
function reason(code: string, params: Readonly<Record<string, string | undefined>> = {}): TaskReason {
  const known = Object.entries(params).flatMap(([name, value]) =>
    value === undefined || value === '' ? [] : [[name, value.slice(0, PARAM_CHARS_MAX)] as const],
  );
  return known.length === 0 ? { code } : { code, params: Object.fromEntries(known) };
}

/** The registry an image comes from, by Docker's rule: a first part with a dot, a colon, or `localhost`. */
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

/** Why the engine refused a step. Errors name their own reason where they are born; the others are told by their code. */
export function refusalReason(error: SwarmError, step: 'prepare' | 'start', task: Task): TaskReason {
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

/** Why a container that could not run its program ended, by the exit code the engine gave it. */
export function neverRanReason(exitCode: number, error: string): TaskReason {
  switch (exitCode) {
    case 127:
      return reason('start.command');
    case 126:
      return reason('start.permission');
    default:
      return reason('start.runtime', { why: error });
  }
}

/** The limit is named where there is one: without it, the node itself ran out of memory. */
export function outOfMemoryReason(task: Task): TaskReason {
  const limit = task.spec.resources?.limits?.memoryBytes;
  return reason('run.oom', { limit: limit === undefined ? undefined : formatBytes(limit) });
}

/** Which command beside the program failed, and the last thing it said. */
export function hookReason(failed: {
  readonly hook: string;
  readonly why: string;
  readonly exitCode: number | undefined;
  /** The time it was given, where it took longer. */
  readonly late?: string | undefined;
  readonly last: string | undefined;
}): TaskReason {
  const { hook, why, exitCode, late, last } = failed;
  const exit = exitCode === undefined ? undefined : String(exitCode);
  return reason('run.hook', { hook, why, exit, late, last });
}

/** How often the check failed in a row, and the last thing it said. */
export function unhealthyReason(health: HealthState | undefined): TaskReason {
  const said = health?.log
    .at(-1)
    ?.output.split('\n')
    .map((line) => line.trim())
    .findLast((line) => line !== '');
  return reason('run.health', {
    n: health === undefined ? undefined : String(health.failingStreak),
    last: said,
  });
}
