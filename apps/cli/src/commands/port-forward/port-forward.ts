import { once } from 'node:events';
import { createServer, isIPv6, type AddressInfo, type Server, type Socket } from 'node:net';

import { errnoOf } from '@skep/io/fs';
import { sleep } from '@skep/io/timers';
import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';
import type { Task } from '@skep/model';

import type { Connection } from '../../connection/connection.ts';
import { note, print } from '../../terminal/output.ts';
import type { Command } from '../command.ts';
import { matchingTasks, preferRunning } from '../task/matching-tasks.ts';
import { openTunnel, relayTunnel } from './tunnel.ts';

/** How long a new connection waits for a leader election or a replacement task. */
const RETRY_MS_MAX = 30_000;
const RETRY_INTERVAL_MS = 500;
const RETRIED_CODES = ['unavailable', 'not_leader', 'not_found', 'failed_precondition'] as const;
/** These errors affect every later connection too. */
const FATAL_CODES = ['unauthenticated', 'permission_denied', 'unimplemented'] as const;

interface PortMapping {
  /** 0 selects a free port. */
  readonly local: number;
  readonly remote: number;
}

export function registerPortForward(program: Command): void {
  program
    .command('port-forward <task> <ports...>')
    .description('forward local TCP ports, as [LOCAL:]REMOTE, to a service or task on any node')
    .option('--address <ip>', 'local address to listen on', '127.0.0.1')
    .examples('swarm port-forward db 5432', 'swarm port-forward web.2 8080:80 :9090')
    .handle<{ address: string }>(
      async ({ connection, options: { address }, args: [name = '', ...ports] }) => {
        const mappings = ports.map(parsePortMapping);
        const forwarder = new Forwarder(connection, name, await findRunningTask(connection, name));
        // Reports a missing permission before the first connection.
        (await openTunnel(connection, forwarder.task.id)).terminate();
        const failed = Promise.withResolvers<never>();
        const servers: Server[] = [];
        const clients = new Set<Socket>();
        try {
          for (const { local, remote } of mappings) {
            const server = createServer(
              { allowHalfOpen: true, pauseOnConnect: true, noDelay: true },
              (client) => {
                clients.add(client.on('error', () => undefined).on('close', () => clients.delete(client)));
                forwarder.serve(client, remote).catch(failed.reject);
              },
            );
            servers.push(server);
            const bound = await listen(server, address, { local, remote });
            print(`Forwarding ${bound} -> ${titleOf(forwarder.task)}:${String(remote)}`);
          }
          await failed.promise;
        } finally {
          servers.forEach((server) => server.close());
          clients.forEach((client) => client.destroy());
        }
      },
    );
}

function parsePortMapping(text: string): PortMapping {
  const [, local, remote = '0'] = /^(?:(\d*):)?(\d+)$/.exec(text) ?? [];
  const mapping = { local: Number(local ?? remote), remote: Number(remote) };
  if (mapping.remote === 0 || Math.max(mapping.local, mapping.remote) > 65_535) {
    throw new SwarmError(
      'invalid_argument',
      `invalid port "${text}"; use REMOTE, LOCAL:REMOTE or :REMOTE, with TCP ports from 1 to 65535`,
    );
  }
  return mapping;
}

/** Returns the bound address and port. */
async function listen(server: Server, address: string, { local, remote }: PortMapping): Promise<string> {
  const host = isIPv6(address) ? `[${address}]` : address;
  await once(server.listen(local, address), 'listening').catch((error: unknown) => {
    const reason = errnoOf(error) === 'EADDRINUSE' ? 'the port is in use' : errorMessage(error);
    throw new SwarmError(
      'failed_precondition',
      `cannot listen on ${host}:${String(local)}: ${reason}; use LOCAL:${String(remote)} for another port, or :${String(remote)} for a free one`,
    );
  });
  return `${host}:${String((server.address() as AddressInfo).port)}`;
}

const titleOf = ({ serviceName, slot, id }: Task): string => `${serviceName}.${slot > 0 ? String(slot) : id}`;

async function findRunningTask(connection: Connection, name: string, preferredId?: string): Promise<Task> {
  const tasks = await matchingTasks(connection, name);
  const running = preferRunning(
    tasks.filter(({ desiredState }) => !['shutdown', 'remove'].includes(desiredState)),
  );
  const task = running.find(({ id }) => id === preferredId) ?? running[0];
  if (task === undefined) {
    throw new SwarmError('not_found', `"${name}" has no running task; "swarm why ${name}" shows the reason`);
  }
  return task;
}

/** Sends all connections to one task, until that task stops. */
class Forwarder {
  task: Task;
  readonly #connection: Connection;
  readonly #name: string;

  constructor(connection: Connection, name: string, task: Task) {
    this.#connection = connection;
    this.#name = name;
    this.task = task;
  }

  /** Reports the failure of one connection, and resets it. @throws SwarmError if no later connection can succeed. */
  async serve(client: Socket, port: number): Promise<void> {
    try {
      await this.#relay(client, port);
      client.destroySoon();
    } catch (error) {
      // A normal close would make a truncated response look complete.
      if (client.writableEnded || client.destroyed) {
        client.destroySoon();
      } else {
        client.resetAndDestroy();
      }
      if (FATAL_CODES.some((code) => isSwarmError(error, code))) {
        throw error;
      }
      note(`Connection to port ${String(port)} failed: ${errorMessage(error)}`);
    }
  }

  async #relay(client: Socket, port: number): Promise<void> {
    const deadlineMs = performance.now() + RETRY_MS_MAX;
    const state = { isConnected: false };
    const onConnected = (): void => {
      state.isConnected = true;
    };
    while (!client.destroyed) {
      const { id } = this.task;
      try {
        await relayTunnel(await openTunnel(this.#connection, id), client, { port, onConnected });
        return;
      } catch (error) {
        if (state.isConnected || !isSwarmError(error) || !RETRIED_CODES.some((code) => code === error.code)) {
          throw error;
        }
        const lookupError = await this.#selectTask();
        const isRefused = error.details['code'] === 'connection_refused' && lookupError === undefined;
        if ((isRefused && this.task.id === id) || performance.now() > deadlineMs) {
          throw lookupError ?? error;
        }
        await sleep(this.task.id === id ? RETRY_INTERVAL_MS : 0);
      }
    }
  }

  /** Moves to another task if the current one has stopped. Returns the error if there is none. */
  async #selectTask(): Promise<SwarmError | undefined> {
    try {
      const task = await findRunningTask(this.#connection, this.#name, this.task.id);
      if (task.id !== this.task.id) {
        note(`New connections go to ${titleOf(task)} (task ${task.id}).`);
      }
      this.task = task;
      return undefined;
    } catch (error) {
      if (isSwarmError(error)) {
        return error;
      }
      throw error;
    }
  }
}
