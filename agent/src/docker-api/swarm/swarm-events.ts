import { existsSync } from 'node:fs';
import { dirname } from 'node:path';

import { API_PREFIX, STREAM_PATH, type StreamClientFrame, type StreamServerFrame } from '@skep/contract';
import { pollTimers, processTimers, sleep } from '@skep/io/timers';
import { errorMessage } from '@skep/kernel';
import type { Logger } from 'pino';
import { WebSocket } from 'ws';

import type { EventApi } from '../../engine/api/engine-api.ts';
import { EVENT_TOPICS } from '../convert/swarm-event.ts';
import { IN_ALL_PROJECTS } from '../routes/other-projects.ts';
import { SwarmEventTracker } from './event-tracker.ts';

/** Bounds the delay until a started or restarted manager is detected. */
const RETRY_MS = 200;
/** For a host that has never run a manager. The directory of the socket is created before a manager starts. */
const WORKER_RETRY_MS = 1_000;

export interface SwarmEventsOptions {
  readonly managerSocket: string;
  readonly events: Pick<EventApi, 'publish'>;
  /** Called when the cluster's settings may have changed, and when the manager connects or disconnects. */
  readonly onClusterChange?: () => void;
  readonly log: Logger;
}

/**
 * Publishes changes of services, nodes, secrets, configs and networks as engine events while this host runs a manager.
 * Returns a function that stops watching.
 */
export function followSwarmEvents(options: SwarmEventsOptions): () => void {
  const controller = new AbortController();
  void followWithRetry(options, controller.signal);
  return () => {
    controller.abort();
  };
}

async function followWithRetry(options: SwarmEventsOptions, signal: AbortSignal): Promise<void> {
  const tracker = new SwarmEventTracker();
  while (!signal.aborted) {
    if (existsSync(options.managerSocket)) {
      await followOnce(options, tracker, signal);
    }
    await (existsSync(dirname(options.managerSocket))
      ? sleep(RETRY_MS, { signal, timers: processTimers })
      : sleep(WORKER_RETRY_MS, { signal, timers: pollTimers }));
  }
}

function concernsCluster(frame: StreamServerFrame): boolean {
  return frame.t === 'delta'
    ? frame.ops.some(([topic]) => topic === 'cluster')
    : frame.t === 'snap' && frame.topic === 'cluster';
}

/** Resolves when the connection closes for any reason. */
function followOnce(
  { managerSocket, events, onClusterChange, log }: SwarmEventsOptions,
  tracker: SwarmEventTracker,
  signal: AbortSignal,
): Promise<void> {
  return new Promise((resolve) => {
    const socket = new WebSocket(`ws+unix://${managerSocket}:${API_PREFIX}${STREAM_PATH}`, {
      headers: IN_ALL_PROJECTS,
    });
    const end = (): void => {
      socket.terminate();
    };
    signal.addEventListener('abort', end, { once: true });
    socket.on('open', () => {
      socket.once('close', () => onClusterChange?.());
      socket.send(
        JSON.stringify({
          t: 'hello',
          v: 1,
          topics: [...EVENT_TOPICS, 'cluster'],
        } satisfies StreamClientFrame),
      );
    });
    socket.on('message', (data: Buffer) => {
      try {
        const frame = JSON.parse(data.toString('utf8')) as StreamServerFrame;
        tracker.receive(frame).forEach((event) => {
          events.publish(event);
        });
        if (concernsCluster(frame)) {
          onClusterChange?.();
        }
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
