import { z } from 'zod';

import { OneOffOptions } from '@skep/model';

/**
 * Returns the path of the run WebSocket, `GET /api/v1/services/{service}/run`, which runs a one-off task of a service.
 * The task lives as long as the connection. All frames except `start` are those of the exec WebSocket, and `close`
 * stops the task gracefully. docs/reference/api-protocols.md describes the protocol.
 */
export function runPath(service: string): string {
  return `/services/${encodeURIComponent(service)}/run`;
}

export const RunStartFrame = OneOffOptions.extend({ t: z.literal('start') });
export type RunStartFrame = z.infer<typeof RunStartFrame>;

/**
 * The input that a client may send ahead of the manager's `ack` frames. Beyond twice this amount, the manager stops
 * reading the connection, including `close` frames.
 */
export const RUN_UNACKED_INPUT_BYTES_MAX = 1024 * 1024;
