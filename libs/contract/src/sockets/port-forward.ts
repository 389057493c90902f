import { z } from 'zod';

/**
 * Returns the path of the port forwarding WebSocket, `GET /api/v1/tasks/{task}/port-forward`, which carries one TCP
 * connection to a port of a task. The client sends `start`, and the manager responds with `started` or `err`. Binary
 * frames then carry the data, and either side sends `eof` to close its direction.
 */
export function portForwardPath(task: string): string {
  return `/tasks/${encodeURIComponent(task)}/port-forward`;
}

export const PortForwardStartFrame = z.strictObject({
  t: z.literal('start'),
  port: z.int().min(1).max(65_535),
});
export type PortForwardStartFrame = z.infer<typeof PortForwardStartFrame>;

export const PortForwardServerFrame = z.discriminatedUnion('t', [
  z.object({ t: z.literal('started'), taskId: z.string(), node: z.string() }),
  z.object({ t: z.literal('eof') }),
  /** In addition to the usual codes, `connection_refused` means that nothing listens on the port. */
  z.object({ t: z.literal('err'), code: z.string(), message: z.string() }),
]);
export type PortForwardServerFrame = z.infer<typeof PortForwardServerFrame>;
