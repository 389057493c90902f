import { SwarmError } from '@skep/kernel';

import { promptSecret } from '../secret-input.ts';
import type { PasswordPrompt } from './ssh.ts';

/** Whether somebody sits there who can answer questions. */
export function isInteractive(): boolean {
  return process.stdin.isTTY && process.stderr.isTTY;
}

/** Prompts for the sudo password once for all hosts, and again when a host rejects it. */
export function sharedPasswordPrompt(): PasswordPrompt {
  let cached: string | undefined;
  return async (host, isRetry) => {
    if (!isInteractive()) {
      throw new SwarmError(
        'permission_denied',
        'sudo requires a password, but there is no terminal to prompt on; log in as root, or configure passwordless sudo (NOPASSWD)',
      );
    }
    if (cached === undefined || isRetry) {
      cached = await promptSecret(
        `Password for sudo on ${host}${isRetry ? ' (incorrect password, try again)' : ''}`,
      );
    }
    return cached;
  };
}
