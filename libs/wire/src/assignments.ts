import { z } from 'zod';

import { ConfigSpec, LogSettings, Task } from '@skep/model';

import { WireHostPorts, WireIsolation, WirePolicy } from './isolation.ts';
import {
  WireEgress,
  WireEndpoint,
  WireGuardPeer,
  WireNetwork,
  WirePeer,
  WirePortSettings,
  WireService,
  PortCheck,
} from './network-state.ts';
import { WireCertificate, WireProxy, WireRoutes, WireUsers } from './proxy.ts';

const WireTask = Task.extend({
  portCheck: PortCheck.optional(),
  /** Present if the service has `hasSafeDefaults`. */
  egress: WireEgress.optional(),
  /** The task's revision has no digest yet, so the node reports the one that it finds. */
  digestRequest: z
    .strictObject({
      /** The node reports it before it creates the container, and waits until the image of the task has a digest. */
      mustWait: z.boolean(),
      /** The digest of the same tag in an earlier revision. It applies if the registry is unavailable. */
      fallback: z.string().optional(),
    })
    .optional(),
  /** The task is part of an update, so the node checks that it can start before it reports `ready`. */
  preflight: z
    .strictObject({
      /** The routing mesh ports (`tcp/8080`) that the service gives up in this update. */
      heldPorts: z.array(z.string()),
      /** The log receiver must be reachable. */
      hasNewLogReceiver: z.boolean(),
    })
    .optional(),
});
export type WireTask = z.infer<typeof WireTask>;

/** The content of a secret or config, sent to a node whose tasks use it. Never logged. */
export const WirePayload = z.strictObject({
  id: z.string(),
  name: z.string(),
  data: z.instanceof(Uint8Array),
  /** If set, the node renders the template for each task. */
  templating: ConfigSpec.shape.templating,
});
export type WirePayload = z.infer<typeof WirePayload>;

const put = <K extends string, S extends z.ZodType>(kind: K, value: S) =>
  z.strictObject({ op: z.literal('put'), kind: z.literal(kind), id: z.string(), value });

export const ASSIGNMENT_KINDS = [
  'task',
  'secret',
  'config',
  'network',
  'peer',
  'wireguardPeer',
  'service',
  'endpoint',
  'proxy',
  'routes',
  'users',
  'certificate',
  'logSettings',
  'portSettings',
  'isolation',
  'policy',
  'hostPorts',
] as const;
export type AssignmentKind = (typeof ASSIGNMENT_KINDS)[number];

const AssignmentPut = z.discriminatedUnion('kind', [
  put('task', WireTask),
  put('secret', WirePayload),
  put('config', WirePayload),
  put('network', WireNetwork),
  put('peer', WirePeer),
  put('wireguardPeer', WireGuardPeer),
  put('service', WireService),
  put('endpoint', WireEndpoint),
  put('proxy', WireProxy),
  put('routes', WireRoutes),
  put('certificate', WireCertificate),
  put('users', WireUsers),
  put('logSettings', LogSettings),
  put('portSettings', WirePortSettings),
  put('isolation', WireIsolation),
  put('policy', WirePolicy),
  put('hostPorts', WireHostPorts),
]);

/** Adds or updates (`put`) or removes one object in a node's assignment set. */
export const AssignmentChange = z.discriminatedUnion('op', [
  AssignmentPut,
  z.strictObject({ op: z.literal('remove'), kind: z.enum(ASSIGNMENT_KINDS), id: z.string() }),
]);
export type AssignmentChange = z.infer<typeof AssignmentChange>;

/**
 * An update of a node's assignment set. `complete` replaces the set. `incremental` applies only on top of the version
 * `appliesTo`; on a mismatch the agent requests a complete set. A removed task is stopped and its container deleted. A
 * task whose desiredState is shutdown is stopped and retained until it is removed.
 */
export const Assignments = z.strictObject({
  t: z.literal('assignments'),
  mode: z.enum(['complete', 'incremental']),
  appliesTo: z.string().optional(),
  resultsIn: z.string(),
  /**
   * Makes an incremental update the first one of a session. The agent keeps its assignments of these kinds, and the
   * endpoints of other nodes on these networks. The update replaces all others.
   */
  retained: z
    .strictObject({ kinds: z.array(z.enum(ASSIGNMENT_KINDS)), networkIds: z.array(z.string()) })
    .optional(),
  changes: z.array(AssignmentChange),
});
export type Assignments = z.infer<typeof Assignments>;

/** Consecutive bytes of a large {@link Assignments} message. */
export const AssignmentsPart = z.strictObject({
  t: z.literal('assignmentsPart'),
  data: z.instanceof(Uint8Array),
  isLast: z.boolean(),
});
export type AssignmentsPart = z.infer<typeof AssignmentsPart>;
