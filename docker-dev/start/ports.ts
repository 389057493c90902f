import { createServer } from 'node:net';

import { SwarmError } from '@skep/kernel';

export interface RequiredPort {
  readonly port: number;
  readonly address: string;
  readonly purpose: string;
  /** Advice to show if the port is in use. */
  readonly remedy: string;
}

/** @throws SwarmError `failed_precondition` for the first port that is in use. */
export async function assertPortsFree(ports: readonly RequiredPort[]): Promise<void> {
  for (const { port, address, purpose, remedy } of ports) {
    if (!(await isFree(port, address))) {
      throw new SwarmError(
        'failed_precondition',
        `Port ${String(port)} (${purpose}) is in use by another program; ${remedy}.`,
      );
    }
  }
}

function isFree(port: number, host: string): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once('error', () => resolve(false));
    probe.listen({ port, host, exclusive: true }, () => probe.close(() => resolve(true)));
  });
}
