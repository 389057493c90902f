import { existsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

import { API_PREFIX, STREAM_PATH, type StreamClientFrame, type StreamServerFrame } from '@skep/contract';
import { errorMessage } from '@skep/kernel';
import type { Logger } from 'pino';
import { WebSocket } from 'ws';

import type { EventApi } from '../engine/api/engine-api.ts';
import { EVENT_TOPICS } from './convert/swarm-event.ts';
import { SwarmRows } from './swarm-rows.ts';

/** How soon a manager that comes, or comes back, is noticed. */
const RETRY_MS = 200;

export interface SwarmEventsOptions {
  readonly managerSocket: string;
  readonly events: Pick<EventApi, 'publish'>;
  readonly log: Logger;
}

/**
 * Tells the engine's listeners what happens to services, nodes, secrets, configs and networks of the swarm, as long as
 * this host runs a manager. Answers a function that ends it.
 */
export function followSwarmEvents(options: SwarmEventsOptions): () => void {
  const controller = new AbortController();
  void keepFollowing(options, controller.signal);
  return () => {
    controller.abort();
  };
}

async function keepFollowing(options: SwarmEventsOptions, signal: AbortSignal): Promise<void> {
  const rows = new SwarmRows();
  while (!signal.aborted) {
    if (existsSync(options.managerSocket)) {
      await followOnce(options, rows, signal);
    }
    await delay(RETRY_MS, undefined, { signal, ref: false }).catch(() => undefined);
  }
}

/** Until the connection ends, for whatever reason. */
function followOnce(
  { managerSocket, events, log }: SwarmEventsOptions,
  rows: SwarmRows,
  signal: AbortSignal,
): Promise<void> {
  return new Promise((resolve) => {
    const socket = new WebSocket(`ws+unix://${managerSocket}:${API_PREFIX}${STREAM_PATH}`);
    const end = (): void => {
      socket.terminate();
    };
    signal.addEventListener('abort', end, { once: true });
    socket.on('open', () => {
      socket.send(
        JSON.stringify({ t: 'hello', v: 1, topics: [...EVENT_TOPICS] } satisfies StreamClientFrame),
      );
    });
    socket.on('message', (data: Buffer) => {
      try {
        rows.receive(JSON.parse(data.toString('utf8')) as StreamServerFrame).forEach((event) => {
          events.publish(event);
        });
      } catch (error) {
        log.warn({ err: errorMessage(error) }, 'failed to parse a frame from the manager');
        end();
      }
    });
    socket.on('error', (error) => {
      log.debug({ err: errorMessage(error) }, 'cluster event stream failed');
    });
    socket.on('close', () => {
      signal.removeEventListener('abort', end);
      resolve();
    });
  });
}
