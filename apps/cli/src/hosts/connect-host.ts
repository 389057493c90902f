import type { SshAddress } from './ssh-address.ts';
import { SshHost } from './ssh.ts';
import { isInteractive, sharedPasswordPrompt } from './sudo-password.ts';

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
