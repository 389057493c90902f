import { DatabaseError, type Client, type ClientConfig } from 'pg';

import { SwarmError } from '@skep/kernel';

import { PostgresClient } from './postgres-client.ts';
import { connectionAttempts, type ConnectionConfig } from './postgres-url.ts';

/** Statement timeout. Exceeding it counts as an outage. */
const QUERY_MS_MAX = 5000;
const LIMITS = {
  connectionTimeoutMillis: 3000,
  query_timeout: QUERY_MS_MAX,
  statement_timeout: QUERY_MS_MAX,
};

/** SQLSTATEs with which connection poolers reject a startup parameter: protocol violation, feature not supported. */
const PARAMETER_REJECTED = ['08P01', '0A000'];

export interface SocketAddress {
  /** The directory of the Unix socket. */
  readonly host: string;
  readonly user: string;
  readonly database: string;
}

/** The address of a PostgreSQL server. */
export type PostgresAddress = { readonly url: string } | SocketAddress;

interface Connected {
  readonly client: Client;
  readonly config: ClientConfig;
}

/** Returns a connected client and the configuration that worked. The caller closes the client. */
export async function connectWithConfig(address: PostgresAddress): Promise<Connected> {
  const attempts = 'url' in address ? connectionAttempts(address.url) : [{ ...address, port: 5432 }];
  const errors: unknown[] = [];
  for (const attempt of attempts) {
    try {
      return await connectOnce({ ...LIMITS, ...attempt });
    } catch (error: unknown) {
      errors.push(error);
    }
  }
  // A rejection by the server explains more than a failed attempt with or without TLS.
  throw errors.find((error) => error instanceof DatabaseError) ?? errors.at(-1);
}

async function connectOnce(config: ConnectionConfig): Promise<Connected> {
  try {
    return { client: await open(config), config };
  } catch (error: unknown) {
    if (!(error instanceof DatabaseError && PARAMETER_REJECTED.includes(error.code ?? ''))) {
      throw error;
    }
    // PgBouncer shares connections and rejects per-client settings. Only the client-side timeout applies then.
    const { statement_timeout: _rejected, ...accepted } = config;
    return { client: await open(accepted), config: accepted };
  }
}

/** Returns a connected client. The caller closes it. */
export async function connect(address: PostgresAddress): Promise<Client> {
  const { client } = await connectWithConfig(address);
  return client;
}

/** Returns a connected client for a configuration. The caller ends it. */
export async function open(config: ConnectionConfig): Promise<Client> {
  const client = new PostgresClient(config);
  // The next query detects a lost server.
  client.on('error', () => undefined);
  try {
    await client.connect();
    await assertSessionKind(client, config.sessionKind);
    return client;
  } catch (error: unknown) {
    client.connection.stream.destroy();
    throw error;
  }
}

/** The history is written, so every `target_session_attrs` but `any` selects a server that accepts writes. */
async function assertSessionKind(client: Client, kind: ConnectionConfig['sessionKind']): Promise<void> {
  if (kind === undefined || kind === 'any') {
    return;
  }
  const { rows } = await client.query<{ transaction_read_only: string }>('SHOW transaction_read_only');
  if (rows[0]?.transaction_read_only === 'on') {
    throw new SwarmError('unavailable', `the server ${client.host} is read-only`);
  }
}

export async function canConnect(address: PostgresAddress): Promise<boolean> {
  try {
    const client = await connect(address);
    await client.end();
    return true;
  } catch {
    return false;
  }
}
