import { SwarmError } from '@skep/kernel';

import { isInteractive, promptSecret } from '../terminal/prompts.ts';
import type { SshAddress } from './ssh-address.ts';
import { SshHost, type PasswordPrompt } from './ssh.ts';

/**
 * Returns a function that connects to a host as root and reuses the sudo password. Call it sequentially, so that
 * prompts do not interleave.
 */
export function hostConnector(identity: string | undefined): (address: SshAddress) => Promise<SshHost> {
  const promptPassword = sharedPasswordPrompt();
  // The default signal handlers skip exit hooks and would leave the control sockets on disk.
  process.once('SIGINT', () => process.exit(130));
  process.once('SIGTERM', () => process.exit(143));
  return async (address) => {
    const options = { isInteractive: isInteractive(), ...(identity === undefined ? {} : { identity }) };
    const host = await SshHost.connect(address, options);
    try {
      await host.becomeRoot(promptPassword);
      return host;
    } catch (error) {
      host.close();
      throw error;
    }
  };
}

/** Prompts for the sudo password once for all hosts, and again when a host rejects it. */
function sharedPasswordPrompt(): PasswordPrompt {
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
