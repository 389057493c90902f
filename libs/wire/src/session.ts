import { z } from 'zod';

import { NodeDescription, NodeRole, TaskStatus } from '@skep/model';
import { LogFilterSchema, LogLevelSchema } from '@skep/model/log-search-schemas';

import { Assignments, AssignmentsPart } from './assignments.ts';
import { BUILD_STREAMS } from './builds.ts';
import { ConditionReport } from './conditions.ts';
import { DataPathReport } from './data-path.ts';
import { HostRequest } from './host-request.ts';
import { ImageReport } from './images.ts';
import { LeaseRequest, LeaseResponse } from './leases.ts';
import { LogSearchOpen } from './log-search.ts';
import { TrialReport, WakeRequest } from './proxy.ts';
import { ExecEnded, ExecOffsets, ResumableExecOptions } from './resumable-exec.ts';
import { RetainedLogsReport } from './retained-logs.ts';
import { TASK_STREAMS } from './task-streams.ts';
import { UsageReport } from './usage.ts';
import { VOLUME_STREAMS, VolumeReport } from './volumes.ts';

/** The major version of the session protocol. A manager rejects agents with an unknown version. */
export const SESSION_PROTOCOL_VERSION = 1;

/** The WebSocket close code of an agent that is restarting and will reconnect shortly. */
export const CLOSE_RESTART = 1012;

export const ManagerAddress = z.strictObject({
  nodeId: z.string(),
  /** host:port of the manager port. */
  addr: z.string(),
  apiUrl: z.string().optional(),
});
export type ManagerAddress = z.infer<typeof ManagerAddress>;

const logOptions = {
  follow: z.boolean(),
  /** The number of recent lines to start with; -1 for all. */
  tail: z.int().min(-1),
  sinceMs: z.int().optional(),
  untilMs: z.int().optional(),
  stdout: z.boolean(),
  stderr: z.boolean(),
  /** Applies after `tail`. */
  filter: LogFilterSchema.optional(),
};

const execOptions = {
  /** If empty, runs the first of bash, ash and sh that exists. */
  command: z.array(z.string()),
  tty: z.boolean(),
  cols: z.int().positive().optional(),
  rows: z.int().positive().optional(),
  user: z.string().optional(),
  env: z.array(z.string()).optional(),
  workingDir: z.string().optional(),
  /** Makes the session resumable. */
  shell: ResumableExecOptions.optional(),
};

/** Streams about a host rather than its tasks. */
export const HostStreamOpen = z.discriminatedUnion('kind', [
  /** The response arrives as `data`. */
  z.strictObject({ kind: z.literal('host'), question: HostRequest.catch({ ask: 'unknown' }) }),
  /** Like `logs` and `exec`, for any container. */
  z.strictObject({ kind: z.literal('containerLogs'), container: z.string(), ...logOptions }),
  z.strictObject({ kind: z.literal('containerExec'), container: z.string(), ...execOptions }),
  /** Reads a file of a volume, or a tar archive of the path. */
  z.strictObject({
    kind: z.literal('readFile'),
    volume: z.string(),
    path: z.string().max(4096),
    asTar: z.boolean(),
  }),
  /** Creates or replaces a file of a volume, after all its data has arrived. */
  z.strictObject({ kind: z.literal('writeFile'), volume: z.string(), path: z.string().max(4096) }),
  LogSearchOpen,
  ...VOLUME_STREAMS,
  ...BUILD_STREAMS,
  ...TASK_STREAMS,
]);
export type HostStreamOpen = z.infer<typeof HostStreamOpen>;

export const LogsOpen = z.strictObject({ kind: z.literal('logs'), taskId: z.string(), ...logOptions });
export const ExecOpen = z.strictObject({ kind: z.literal('exec'), taskId: z.string(), ...execOptions });
export const StatsOpen = z.strictObject({
  kind: z.literal('stats'),
  taskIds: z.array(z.string()).max(10_000),
  everyMs: z.int().min(500),
});

export const StreamOpen = z.discriminatedUnion('kind', [
  LogsOpen,
  ExecOpen,
  /** Attaches to a one-off task, with the parts of `exec`. */
  z.strictObject({ kind: z.literal('run'), taskId: z.string() }),
  StatsOpen,
  ...HostStreamOpen.options,
]);
export type StreamOpen = z.infer<typeof StreamOpen>;

/** One log line. The timestamp is a decimal string of nanoseconds, because a JSON number would lose precision. */
export const LogLine = z.strictObject({
  tsNs: z.string(),
  stream: z.enum(['stdout', 'stderr']),
  text: z.string(),
  /** Only in a stream with a filter, whose reader lacks the previous line and must not run the pattern. */
  match: z.strictObject({ level: LogLevelSchema.nullable(), marks: z.array(z.int()) }).optional(),
});
export type LogLine = z.infer<typeof LogLine>;

export const TaskStats = z.strictObject({
  taskId: z.string(),
  cpuPercent: z.number(),
  memoryBytes: z.int(),
  memoryLimitBytes: z.int(),
  rxBytes: z.int(),
  txBytes: z.int(),
  pids: z.int(),
});
export type TaskStats = z.infer<typeof TaskStats>;

/**
 * One frame of a stream, in either direction. `logs` sends `lines`, and `stats` sends `stats`. `exec` sends `data` with
 * `channel` (stdin from the manager, stdout or stderr from the agent), `resize`, and finally `exitCode`. Volume streams
 * send `data` on stdout or stdin.
 */
export const StreamPart = z.strictObject({
  t: z.literal('stream'),
  streamId: z.int().positive(),
  lines: z.array(LogLine).max(5000).optional(),
  stats: z.array(TaskStats).max(10_000).optional(),
  channel: z.enum(['stdin', 'stdout', 'stderr']).optional(),
  data: z.instanceof(Uint8Array).optional(),
  /** End of this direction (stdin closed, or the output is complete). */
  end: z.boolean().optional(),
  resize: z.strictObject({ cols: z.int().positive(), rows: z.int().positive() }).optional(),
  exitCode: z.int().optional(),
  /** This and the next two fields are for resumable exec sessions. The agent sends this one first. */
  shell: ExecOffsets.optional(),
  /** Acknowledges this many further bytes of output as delivered to the user. */
  shown: z.int().positive().optional(),
  /** The user closes the session. */
  hangUp: z.boolean().optional(),
  error: z.strictObject({ code: z.string(), message: z.string() }).optional(),
  /** Flow control: bytes (or lines times 100) the receiver has consumed since its last credit. */
  credit: z.int().nonnegative().optional(),
});
export type StreamPart = z.infer<typeof StreamPart>;

/** Sent to any manager before `hello`, any number of times, to discover the leader. */
export const LeaderRequest = z.strictObject({ t: z.literal('whoLeads') });

/** Has no address if this manager knows of no leader. */
export const LeaderResponse = z.strictObject({
  t: z.literal('leader'),
  leaderAddr: z.string().optional(),
  managers: z.array(ManagerAddress).max(64),
});

export const PINGED_PEERS_MAX = 1_000;
const PingedPeers = z.array(z.string().max(64)).max(PINGED_PEERS_MAX);

/** Agent to manager. */
export const AgentMessage = z.discriminatedUnion('t', [
  z.strictObject({
    t: z.literal('hello'),
    v: z.int(),
    description: NodeDescription,
    /** The address that other nodes use for this one. The default is the source address of the session. */
    advertiseAddr: z.string().optional(),
    dataPathAddr: z.string().optional(),
    availability: z.enum(['active', 'pause', 'drain']).optional(),
    /** The version of the agent's current assignment set. The manager may resume from it. */
    holds: z.string().optional(),
  }),
  z.strictObject({ t: z.literal('heartbeat') }),
  LeaderRequest,
  z.strictObject({
    t: z.literal('status'),
    /** Echoed in `statusAck`. The agent retains a status until it is acknowledged as committed. */
    batch: z.int().positive(),
    updates: z
      .array(
        z.strictObject({
          taskId: z.string(),
          status: TaskStatus,
          /** The registry digest of the task's image, if its reference has only a tag. */
          imageDigest: z
            .string()
            .regex(/^sha256:[0-9a-f]{64}$/)
            .optional(),
        }),
      )
      .max(10_000),
  }),
  z.strictObject({ t: z.literal('description'), description: NodeDescription }),
  z.strictObject({ t: z.literal('resync') }),
  /** The node is leaving the cluster. Its tasks are rescheduled immediately. */
  z.strictObject({ t: z.literal('leave') }),
  /** Sent only after `measure` has requested it. */
  UsageReport,
  ImageReport,
  VolumeReport,
  ConditionReport,
  RetainedLogsReport,
  DataPathReport,
  /** The nodes of a `pingPeers` that have responded. */
  z.strictObject({ t: z.literal('peersAlive'), nodeIds: PingedPeers }),
  LeaseRequest,
  ExecEnded,
  WakeRequest,
  TrialReport,
  StreamPart,
]);
export type AgentMessage = z.infer<typeof AgentMessage>;

/** Manager to agent. */
export const ManagerMessage = z.discriminatedUnion('t', [
  z.strictObject({
    t: z.literal('welcome'),
    v: z.int(),
    sessionId: z.string(),
    nodeId: z.string(),
    role: NodeRole,
    heartbeatMs: z.int().positive(),
    managers: z.array(ManagerAddress).max(64),
    dataPathPort: z.int(),
    cluster: z.strictObject({ id: z.string(), name: z.string() }),
    /** The manager's session level, on the same scale as the agents'. */
    level: z.int().optional(),
  }),
  z.strictObject({
    t: z.literal('notLeader'),
    leaderAddr: z.string().optional(),
    managers: z.array(ManagerAddress).max(64),
  }),
  LeaderResponse,
  z.strictObject({ t: z.literal('heartbeatAck') }),
  z.strictObject({ t: z.literal('managers'), managers: z.array(ManagerAddress).max(64) }),
  /** The node's desired role changed. The agent renews its certificate and starts or stops the manager process. */
  z.strictObject({ t: z.literal('role'), role: NodeRole }),
  z.strictObject({ t: z.literal('statusAck'), batch: z.int().positive() }),
  Assignments,
  AssignmentsPart,
  z.strictObject({ t: z.literal('open'), streamId: z.int().positive(), open: StreamOpen }),
  z.strictObject({ t: z.literal('close'), streamId: z.int().positive() }),
  /** The node was removed from the cluster. The agent stops its tasks and deletes its identity. */
  z.strictObject({ t: z.literal('removed') }),
  /** Instead of `welcome`: this node has a live session from `addr`. */
  z.strictObject({ t: z.literal('cloned'), addr: z.string(), cloneAddr: z.string() }),
  /** Sets the reporting interval for `usage`. */
  z.strictObject({ t: z.literal('measure'), everyMs: z.int().min(1_000) }),
  /** A cluster upgrade is in progress; see the call `reportUpgrade`. */
  z.strictObject({ t: z.literal('upgrade') }),
  /** Asks whether silent nodes respond on the data path. */
  z.strictObject({ t: z.literal('pingPeers'), nodeIds: PingedPeers }),
  LeaseResponse,
  StreamPart,
]);
export type ManagerMessage = z.infer<typeof ManagerMessage>;
