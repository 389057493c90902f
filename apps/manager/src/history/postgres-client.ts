import type { EventEmitter } from 'node:events';

import { Client, type ClientConfig, type PoolConfig } from 'pg';

import { SwarmError } from '@skep/kernel';

import type { ConnectionConfig } from './postgres-url.ts';

/** The server's authentication requests, by the driver's event, with their names in `require_auth`. */
const REQUESTS: Readonly<Record<string, string>> = {
  authenticationCleartextPassword: 'password',
  authenticationMD5Password: 'md5',
  authenticationSASL: 'scram-sha-256',
};

/**
 * A node-postgres client that enforces libpq's `channel_binding=require` and `require_auth`, which the driver ignores. It closes
 * the connection before the driver can answer a forbidden request with the password.
 */
export class PostgresClient extends Client {
  constructor(config: ConnectionConfig = {}) {
    super(config);
    if (config.requiresChannelBinding === true || config.authMethods !== undefined) {
      guardAuthentication(this, config);
    }
  }
}

/** The configuration for a pool whose connections are {@link PostgresClient}s. */
export function poolConfig(config: ClientConfig, max: number): PoolConfig {
  return { ...config, max, Client: PostgresClient };
}

function guardAuthentication({ connection }: Client, config: ConnectionConfig): void {
  const events: EventEmitter = connection;
  const emit = events.emit.bind(events);
  let method = 'none';
  let isProved = false;
  let isReady = false;
  const problemWith = (event: string, mechanisms: readonly string[]): string | undefined => {
    if (config.authMethods?.includes(method) === false) {
      return `the server requested the authentication method "${method}", which require_auth does not allow`;
    }
    const isBound = event === 'readyForQuery' ? isProved : mechanisms.includes('SCRAM-SHA-256-PLUS');
    if (config.requiresChannelBinding === true && (!isBound || config.ssl === false)) {
      return 'channel_binding=require requires TLS and SCRAM authentication, which the server did not offer';
    }
    return event === 'readyForQuery' && method === 'scram-sha-256' && !isProved
      ? 'the server did not complete SCRAM authentication'
      : undefined;
  };
  let isRefused = false;
  events.emit = (event: string, ...args: unknown[]): boolean => {
    const isStep = !isReady && (event in REQUESTS || event === 'readyForQuery');
    isProved ||= event === 'authenticationSASLFinal';
    if (!isStep) {
      return emit(event, ...args);
    }
    method = REQUESTS[event] ?? method;
    const problem = problemWith(event, (args[0] as { mechanisms?: string[] }).mechanisms ?? []);
    if (problem !== undefined && !isRefused) {
      isRefused = true;
      emit('error', new SwarmError('failed_precondition', problem));
      connection.stream.destroy();
    }
    isReady = !isRefused && event === 'readyForQuery';
    return !isRefused && emit(event, ...args);
  };
}
