import { SwarmError, isSwarmError } from '@skep/kernel';

/**
 * The reasons why an executable cannot run. Each has Docker's message, from which Docker clients derive their exit
 * code; the exit code; and the reason code that the worker reports for a task.
 */
const EXEC_FAILURES = {
  missing: { message: 'executable file not found in $PATH', exitCode: 127, reason: 'start.command' },
  absent: { message: 'stat PROGRAM: no such file or directory', exitCode: 127, reason: 'start.command' },
  directory: { message: 'is a directory: permission denied', exitCode: 126, reason: 'start.permission' },
  forbidden: { message: 'permission denied', exitCode: 126, reason: 'start.permission' },
} as const;

const MESSAGE_PREFIXES = {
  create: 'failed to create task for container: OCI runtime create failed: unable to start container process',
  exec: 'OCI runtime exec failed: exec failed: unable to start container process',
} as const;

/** Returns the error for an executable that cannot run, during container creation or exec. */
export function executableError(
  failure: keyof typeof EXEC_FAILURES,
  program: string,
  { during, cause }: { readonly during: keyof typeof MESSAGE_PREFIXES; readonly cause?: unknown },
): SwarmError {
  const { message, exitCode, reason } = EXEC_FAILURES[failure];
  return new SwarmError(
    'invalid_argument',
    `${MESSAGE_PREFIXES[during]}: exec: ${JSON.stringify(program)}: ${message.replace('PROGRAM', () => program)}`,
    {
      cause,
      details: { reason, params: { cmd: program }, exitCode },
    },
  );
}

/** Returns the error for any other exec failure. */
export function execError(message: string): SwarmError {
  return new SwarmError('invalid_argument', `${MESSAGE_PREFIXES.exec}: ${message}`);
}

/**
 * Converts a crun or runc error about the executable to an {@link executableError}. Other errors are returned
 * unchanged.
 */
export function translateRuntimeError(error: unknown, program: string): unknown {
  if (!isSwarmError(error, 'failed_precondition')) {
    return error;
  }
  const { message } = error;
  const context = { during: 'create', cause: error } as const;
  const missing =
    /executable file [`'"]?(.+?)[`'"]? not found/i.exec(message)?.[1] ??
    /exec: "(.+?)": (?:executable file not found|stat .*no such file)/.exec(message)?.[1];
  if (missing !== undefined) {
    return executableError('missing', missing, context);
  }
  // crun reports a directory as "operation not permitted".
  if (/is a directory/i.test(message) || /open executable: operation not permitted/i.test(message)) {
    return executableError('directory', program, context);
  }
  return /permission denied/i.test(message) && /(open executable|exec)/i.test(message)
    ? executableError('forbidden', program, context)
    : error;
}

/** Returns the exit code of a failed start: 128, unless the executable was the cause. */
export function startFailureExitCode(error: unknown): number {
  const { exitCode } = isSwarmError(error) ? error.details : {};
  if (typeof exitCode === 'number') {
    return exitCode;
  }
  // For other runtime errors, Docker matches on the message.
  return isSwarmError(error) && /no such file or directory/i.test(error.message) ? 127 : 128;
}
