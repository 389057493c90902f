import { ObservedCondition } from '@skep/model';
import { z } from 'zod';

/** The response of swarmd to `info`, `init` and `join` under `/local/v1`. Most fields are empty outside a cluster. */
export const HostStatus = z.object({
  version: z.string().exactOptional(),
  hostname: z.string().exactOptional(),
  state: z.string().exactOptional(),
  role: z.string().exactOptional(),
  nodeId: z.string().exactOptional(),
  nodeAddr: z.string().exactOptional(),
  error: z.string().exactOptional(),
  conditions: z.array(ObservedCondition).readonly().exactOptional(),
  /** Whether the node has a session with the leader. */
  isConnected: z.boolean().exactOptional(),
  certificateProblem: z.string().exactOptional(),
  networkProblems: z.array(z.string()).readonly().exactOptional(),
  managers: z
    .array(z.object({ nodeId: z.string(), addr: z.string() }))
    .readonly()
    .exactOptional(),
  /** The ports for cluster traffic. Absent outside a cluster. */
  ports: z.object({ manager: z.number(), dataPath: z.number(), image: z.number() }).exactOptional(),
  /** Only after a join. */
  warnings: z.array(z.string()).exactOptional(),
});
export type HostStatus = z.infer<typeof HostStatus>;
