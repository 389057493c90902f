import { decodeCbor, encodeCbor } from '@skep/kernel';
import {
  SESSION_LEVEL,
  SESSION_LEVEL_LABEL,
  isStatusStale,
  type Task,
  type TaskState,
  type TaskStatus,
} from '@skep/model';
import {
  HOST_METRICS,
  SESSION_PROTOCOL_VERSION,
  TASK_METRICS,
  packMetrics,
  type AgentMessage,
  type ManagerMessage,
} from '@skep/wire';

/** The start latency of a real agent with many concurrent starts, and its stop latency. */
const START_MS = [100, 500] as const;
const STOP_MS = 50;
/** Like the real status reporter, it delays reports that are not urgent. */
const HOLD_MS = 40;

const ASSIGNMENTS = Buffer.from(encodeCbor('assignments'));
const TASK = Buffer.from(encodeCbor('task'));

const URGENT: ReadonlySet<TaskState> = new Set(['ready', 'running', 'failed', 'shutdown']);

export interface AgentPorts {
  readonly index: number;
  readonly send: (channel: number, message: AgentMessage) => void;
  readonly count: (what: 'welcomed' | 'reports') => void;
}

/** An agent without containers. It follows the session protocol and timing of a real agent. */
export class SimulatedAgent {
  readonly nodeId: string;
  readonly address: string;
  readonly #ports: AgentPorts;
  #channel: number | undefined;
  readonly #tasks = new Map<string, { desired: Task['desiredState']; state: TaskState | undefined }>();
  readonly #waiting = new Map<string, TaskStatus>();
  #inFlight:
    | { readonly batch: number; readonly updates: { taskId: string; status: TaskStatus }[] }
    | undefined;
  /** Joined here, because the validation of `AssignmentsAssembler` would slow down the fleet. */
  #parts: Uint8Array[] = [];
  #batch = 0;
  #held: NodeJS.Timeout | undefined;
  #heartbeat: NodeJS.Timeout | undefined;
  #measuring: NodeJS.Timeout | undefined;

  constructor(nodeId: string, ports: AgentPorts) {
    this.nodeId = nodeId;
    this.#ports = ports;
    this.address = `10.9.${String(ports.index >> 8)}.${String(ports.index & 255)}`;
  }

  connected(channel: number): void {
    this.#channel = channel;
    this.#parts = [];
    this.#send({
      t: 'hello',
      v: SESSION_PROTOCOL_VERSION,
      advertiseAddr: `${this.address}:7946`,
      description: {
        hostname: this.nodeId,
        platform: { os: 'linux', architecture: 'x86_64' },
        resources: { nanoCpus: 16e9, memoryBytes: 64 * 2 ** 30 },
        engine: { version: '1', labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) } },
      },
    });
  }

  /** Handles a closed channel. Returns true if it was the current session. */
  lost(channel: number): boolean {
    if (channel !== this.#channel) {
      return false;
    }
    this.#turnOff();
    return true;
  }

  #turnOff(): void {
    this.#channel = undefined;
    clearInterval(this.#heartbeat);
    clearInterval(this.#measuring);
    clearTimeout(this.#held);
    this.#held = undefined;
    this.#inFlight = undefined;
    this.#waiting.clear();
    this.#tasks.clear();
  }

  receive(channel: number, frame: Uint8Array): void {
    if (channel !== this.#channel) {
      return;
    }
    if (this.#hasNoTasks(frame)) {
      return;
    }
    const message = decodeCbor(frame) as ManagerMessage;
    switch (message.t) {
      case 'welcome':
        // Jitter, because real agents are not synchronized.
        setTimeout(() => {
          clearInterval(this.#heartbeat);
          if (this.#channel === channel) {
            this.#heartbeat = setInterval(() => {
              this.#send({ t: 'heartbeat' });
            }, message.heartbeatMs);
          }
        }, Math.random() * message.heartbeatMs);
        return;
      case 'assignments':
        this.#assign(message);
        return;
      case 'assignmentsPart':
        this.#parts.push(message.data);
        if (message.isLast) {
          this.receive(channel, Buffer.concat(this.#parts.splice(0)));
        }
        return;
      case 'statusAck':
        if (this.#inFlight?.batch === message.batch) {
          this.#inFlight = undefined;
          this.#flush();
        }
        return;
      case 'measure':
        clearInterval(this.#measuring);
        this.#measuring = setInterval(() => {
          this.#measure();
        }, message.everyMs);
        return;
      default:
    }
  }

  /**
   * Whether a frame has no task assignments. Such frames are not decoded: all agents share one thread, and 1,000 lists
   * of 1,000 peers would delay their heartbeats.
   */
  #hasNoTasks(frame: Uint8Array): boolean {
    const bytes = Buffer.from(frame.buffer, frame.byteOffset, frame.byteLength);
    if (!bytes.subarray(0, 16).includes(ASSIGNMENTS) || bytes.includes(TASK)) {
      return false;
    }
    if (bytes.subarray(0, 40).includes('complete')) {
      this.#tasks.clear();
      this.#ports.count('welcomed');
    }
    return true;
  }

  #send(message: AgentMessage): void {
    if (this.#channel !== undefined) {
      this.#ports.send(this.#channel, message);
    }
  }

  #assign({ mode, changes }: Extract<ManagerMessage, { t: 'assignments' }>): void {
    if (mode === 'complete') {
      this.#ports.count('welcomed');
      this.#tasks.clear();
    }
    for (const change of changes) {
      if (change.kind !== 'task') {
        continue;
      }
      if (change.op === 'remove') {
        this.#tasks.delete(change.id);
      } else {
        this.#setDesired(change.id, change.value.desiredState);
        this.#confirm(change.id, change.value.status);
      }
    }
  }

  #setDesired(id: string, desired: Task['desiredState']): void {
    const existing = this.#tasks.get(id);
    if (existing === undefined) {
      this.#tasks.set(id, { desired, state: undefined });
      this.#report(id, 'preparing');
      this.#later(id, START_MS[0] + Math.random() * (START_MS[1] - START_MS[0]));
    } else if (existing.desired !== desired) {
      existing.desired = desired;
      this.#later(id, STOP_MS);
    }
  }

  /** The leader asks for a report by marking its copy of the status as stale. */
  #confirm(id: string, status: TaskStatus): void {
    if (isStatusStale(status) && this.#tasks.get(id)?.state === status.state) {
      const { reason: _stale, ...own } = status;
      this.#waiting.set(id, own);
      this.#flush();
    }
  }

  #later(id: string, delayMs: number): void {
    setTimeout(() => {
      const desired = this.#tasks.get(id)?.desired;
      if (desired !== undefined) {
        this.#report(id, desired === 'ready' || desired === 'running' ? desired : 'shutdown');
      }
    }, delayMs);
  }

  #report(id: string, state: TaskState): void {
    const task = this.#tasks.get(id);
    if (task === undefined || task.state === state || task.state === 'failed' || task.state === 'shutdown') {
      return;
    }
    task.state = state;
    const container =
      state === 'running' ? { container: { containerId: id.padEnd(64, '0'), pid: 4711 } } : {};
    this.#waiting.set(id, { state, atMs: Date.now(), message: state, ...container });
    if (URGENT.has(state)) {
      this.#flush();
    } else {
      this.#held ??= setTimeout(() => {
        this.#held = undefined;
        this.#flush();
      }, HOLD_MS);
    }
  }

  #flush(): void {
    if (this.#inFlight !== undefined || this.#waiting.size === 0 || this.#channel === undefined) {
      return;
    }
    const updates = [...this.#waiting].map(([taskId, status]) => ({ taskId, status }));
    this.#waiting.clear();
    this.#batch += 1;
    this.#inFlight = { batch: this.#batch, updates };
    this.#ports.count('reports');
    this.#send({ t: 'status', ...this.#inFlight });
  }

  #measure(): void {
    const taskIds = [...this.#tasks].filter(([, { state }]) => state === 'running').map(([id]) => id);
    const seconds = performance.now() / 1000;
    const figures = { cpuSecondsTotal: seconds, memoryBytes: 1e8, pids: 5 };
    this.#send({
      t: 'usage',
      host: packMetrics(HOST_METRICS, [{ atSeconds: seconds, cpuSecondsTotal: seconds, cpus: 16 }]),
      taskIds,
      tasks: packMetrics(
        TASK_METRICS,
        taskIds.map(() => figures),
      ),
    });
  }
}
