import { LINEARIZABLE, createClient, type Client, type LogLine } from '@skep/contract';

import { managerLogs } from './manager-logs.ts';
import { connectManager } from './manager-transport.ts';

export interface SwarmLogOptions {
  readonly services?: readonly string[];
  readonly tasks?: readonly string[];
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly follow: boolean;
  /** Last lines per task; all when absent. */
  readonly tail?: number;
  readonly sinceMs?: number;
  readonly signal: AbortSignal;
}

/** The swarm as its managers know it: every call of their REST API, and logs, which they send on a socket. */
export interface SwarmApi extends Client {
  /** Ends after the last line, or when the signal fires; with `follow` only then. */
  logs(options: SwarmLogOptions): AsyncIterable<LogLine>;
}

/** The swarm through the manager of this host. It need not run yet: each call says `unavailable` until it does. */
export function connectSwarm(managerSocketPath: string): SwarmApi & { close(): Promise<void> } {
  const connection = connectManager(managerSocketPath);
  return {
    // As in Docker, every read is current or fails. A write through one manager can be read through another at once.
    ...createClient(connection.transport, LINEARIZABLE),
    logs: managerLogs(managerSocketPath),
    close: () => connection.close(),
  };
}
