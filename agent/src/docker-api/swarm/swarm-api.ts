import { LINEARIZABLE, createClient, type Client, type LogLine } from '@skep/contract';

import { managerLogs, type SwarmLogOptions } from './manager-logs.ts';
import { connectManager, type ManagerConnection } from './manager-transport.ts';

/** Client of the managers' REST API and log WebSocket. */
export interface SwarmApi extends Client {
  /** Ends when the signal aborts or, without `follow`, after the last line. */
  logs(options: SwarmLogOptions): AsyncIterable<LogLine>;
}

/** The connection to the local manager, which acts as root. */
export interface LocalManager extends SwarmApi, ManagerConnection {
  /** Returns a client that sends the given credentials, and so has only their permissions. */
  withCredentials(headers: Readonly<Record<string, string>>): SwarmApi;
}

/** Creates a client of the local manager. Calls fail with `unavailable` until the manager is running. */
export function connectSwarm(managerSocketPath: string): LocalManager {
  const connection = connectManager(managerSocketPath);
  const withCredentials = (headers: Readonly<Record<string, string>>): SwarmApi => ({
    // As in Docker, reads are linearizable: a write through one manager is immediately visible through another.
    ...createClient(connection.transport, { ...LINEARIZABLE, 'x-skep-via': 'docker', ...headers }),
    logs: managerLogs(managerSocketPath, headers),
  });
  return { ...withCredentials({}), ...connection, withCredentials };
}
