import { connect } from 'node:net';
import { dirname, join } from 'node:path';

import { SwarmError } from '@skep/kernel';

import { DEFAULT_SOCKET } from '../../connection/target.ts';
import type { Command } from '../command.ts';

const DOCKER_SOCKET = join(dirname(DEFAULT_SOCKET), 'docker.sock');

/** Registers `swarm docker dial-stdio`, which the `docker` stub of a host runs for `ssh://` clients. */
export function registerDialStdio(docker: Command): void {
  docker
    .command('dial-stdio')
    .description("connect stdin and stdout to this host's Docker API socket (used by ssh:// clients)")
    .examples('swarm docker dial-stdio')
    .option('--socket <path>', 'path of the socket', DOCKER_SOCKET)
    .action(({ socket }: { readonly socket: string }) => relay(socket));
}

/** Resolves when the server has ended its output. The end of stdin is passed on as a half-close. */
function relay(path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect({ path, allowHalfOpen: true }, () => process.stdin.pipe(socket));
    socket.pipe(process.stdout);
    const stop = (): void => {
      process.stdin.destroy();
      socket.destroy();
    };
    socket.once('end', () => {
      stop();
      resolve();
    });
    socket.once('error', ({ code, message }: NodeJS.ErrnoException) => {
      stop();
      reject(
        code === 'EACCES'
          ? new SwarmError(
              'permission_denied',
              `permission denied on ${path}; connect as root, or as a member of the socket-group of swarmd`,
            )
          : new SwarmError('unavailable', `cannot use ${path}: ${message}; check that swarmd is running`),
      );
    });
  });
}
