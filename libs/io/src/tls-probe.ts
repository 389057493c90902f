import { connect } from 'node:tls';

import { formatHostPort } from '@skep/kernel';

const TIMEOUT_MS = 3000;

/** Returns why a TLS server is unusable, or undefined if it presents a certificate for `host` from the given CA. */
export function probeTls(host: string, port: number, caPem: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, ca: caPem, timeout: TIMEOUT_MS }, () => {
      resolve(undefined);
      socket.destroy();
    });
    socket.once('timeout', () => socket.destroy(new Error('the connection timed out')));
    socket.on('error', (error: NodeJS.ErrnoException) => {
      const reason = error.message.trim() || (error.code ?? 'unknown error');
      resolve(`cannot connect to ${formatHostPort(host, port)}: ${reason}`);
    });
  });
}
