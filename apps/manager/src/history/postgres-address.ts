import { Client, type ClientConfig } from 'pg';

import { errorMessage } from '@skep/kernel';

/** A statement that takes longer is given up: the database counts as not answering then. */
const QUERY_MS_MAX = 5000;

/** Where a PostgreSQL server answers: a URL, or the folder of its unix socket. */
export type PostgresAddress =
  | { readonly url: string }
  | { readonly host: string; readonly user: string; readonly database: string };

function toClientConfig(address: PostgresAddress): ClientConfig {
  const limits = {
    connectionTimeoutMillis: 3000,
    query_timeout: QUERY_MS_MAX,
    statement_timeout: QUERY_MS_MAX,
  };
  return 'url' in address
    ? { connectionString: address.url, ...limits }
    : { ...address, port: 5432, ...limits };
}

/** A connected client, and the configuration that more can be made with. The caller ends it. */
export async function connectWithConfig(
  address: PostgresAddress,
): Promise<{ readonly client: Client; readonly config: ClientConfig }> {
  const config = toClientConfig(address);
  try {
    return { client: await open(config), config };
  } catch (error: unknown) {
    if (!isSettingRefused(error)) {
      throw error;
    }
    // Time is limited on this side alone then.
    const { statement_timeout: _refused, ...accepted } = config;
    return { client: await open(accepted), config: accepted };
  }
}

/** A connected client. The caller ends it. */
export async function connect(address: PostgresAddress): Promise<Client> {
  const { client } = await connectWithConfig(address);
  return client;
}

async function open(config: ClientConfig): Promise<Client> {
  const client = new Client(config);
  // A server that goes away between queries is noticed by the next query.
  client.on('error', () => undefined);
  await client.connect();
  return client;
}

/** PgBouncer and its like share connections between clients, and refuse one that brings settings of its own. */
function isSettingRefused(error: unknown): boolean {
  return /startup parameter|statement_timeout/i.test(errorMessage(error));
}

/** Whether the server accepts connections. */
export async function canConnect(address: PostgresAddress): Promise<boolean> {
  try {
    const client = await connect(address);
    await client.end();
    return true;
  } catch {
    return false;
  }
}
