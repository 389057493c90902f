import { LINEARIZABLE, createClient, type Client, type LogLine } from '@skep/contract';

import { managerLogs, type SwarmLogOptions } from './manager-logs.ts';
import { connectManager } from './manager-transport.ts';

/** Client of the managers' REST API and log WebSocket. */
export interface SwarmApi extends Client {
  /** Ends when the signal aborts or, without `follow`, after the last line. */
  logs(options: SwarmLogOptions): AsyncIterable<LogLine>;
}

/** Creates a client of the local manager. Calls fail with `unavailable` until the manager is running. */
export function connectSwarm(managerSocketPath: string): SwarmApi & { close(): Promise<void> } {
  const connection = connectManager(managerSocketPath);
  return {
    // As in Docker, reads are linearizable: a write through one manager is immediately visible through another.
    ...createClient(connection.transport, LINEARIZABLE),
    logs: managerLogs(managerSocketPath),
    close: () => connection.close(),
  };
}
