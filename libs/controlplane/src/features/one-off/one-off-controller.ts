import { SwarmError, fromErrorRecord, toErrorRecord } from '@skep/kernel';
import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import { compareTaskStates, isClientRun, type Task } from '@skep/model';
import {
  AddressAllocator,
  nodeTitle,
  outcomeOf,
  planOneOff,
  stopMessageOf,
  type OneOffStep,
} from '@skep/orchestrator';
import { createOneOff, type OneOffRequest } from '@skep/orchestrator/features/one-off/one-off';
import type { AppliedEntry, Kind, ReadTx, WriteTx } from '@skep/store';

import { detailFields } from '../../cluster/audit/audit-detail.ts';
import type { StreamChannel } from '../../cluster/broker/stream-api.ts';
import type { LeaderStreamPorts } from '../../cluster/broker/stream-ports.ts';
import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import type { Authentication } from '../../consensus/state/audit-identity.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';
import { RunChannel } from './run-channel.ts';

type RunRequest = OneOffRequest & { readonly principal?: Authentication | undefined };

export interface OneOffPorts
  extends ChangesState, ControllerPorts, Pick<LeaderStreamPorts, 'openOnNode' | 'onApplied'> {
  readonly newId: () => string;
}

/** The maximum number of one-off tasks in a cluster. Their changes must fit in one log entry. */
const ONE_OFF_TASKS_MAX = 100;

/** Changes of these kinds can end a one-off task. */
const WATCHED_KINDS: ReadonlySet<Kind> = new Set([
  'service',
  'node',
  'volume',
  'volumeTransfer',
  'stackRestore',
  'stackMove',
]);

/** Starts the tasks of `swarm run`, connects them to their clients, and removes those that have no client. */
export class OneOffController implements Controller {
  readonly #ports: OneOffPorts;
  readonly #term: Term;
  readonly #allocator = new AddressAllocator();
  /** The one-off tasks in the store. */
  readonly #taskIds: Set<string>;
  /** The clients of this term, by task ID. */
  readonly #channels = new Map<string, RunChannel>();
  /** The tasks whose creation is not committed yet. */
  readonly #creating = new Set<string>();
  readonly #unsubscribe: () => void;

  constructor(ports: OneOffPorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
    const tasks = ports.view((tx) => tx.list('task').filter(isClientRun));
    this.#taskIds = new Set(tasks.map(({ id }) => id));
    this.#unsubscribe = ports.onApplied((applied) => {
      this.#onApplied(applied);
    });
  }

  /**
   * Runs a one-off task. Closing the channel stops and removes it. Other errors are reported through the channel.
   * @throws SwarmError `resource_exhausted`.
   */
  open(request: RunRequest): StreamChannel {
    if (new Set([...this.#taskIds, ...this.#channels.keys()]).size >= ONE_OFF_TASKS_MAX) {
      throw new SwarmError(
        'resource_exhausted',
        `the cluster has reached the limit of ${String(ONE_OFF_TASKS_MAX)} one-off tasks; try again when one has ended`,
      );
    }
    const id = this.#ports.newId();
    const channel = new RunChannel({
      onChange: () => {
        this.#term.wake();
      },
      interruption: () => this.#ports.view((tx) => interruptionOf(tx.get('task', id))),
    });
    this.#channels.set(id, channel);
    this.#creating.add(id);
    void this.#start(id, request, channel)
      .catch((error: unknown) => {
        channel.fail(fromErrorRecord(toErrorRecord(error)));
      })
      .finally(() => {
        this.#creating.delete(id);
        this.#term.wake();
      });
    return channel;
  }

  async reconcile(): Promise<number | undefined> {
    const nowMs = this.#ports.clock.nowMs();
    const steps = this.#ports.view((tx) => this.#plan(tx, nowMs)).map(({ step }) => step);
    if (steps.some(({ type }) => type !== 'wait')) {
      await this.#ports.update(leaderContext(this.#ports), (tx) => {
        this.#plan(tx, tx.nowMs).forEach(({ task, step }) => applyStep(tx, task, step));
      });
      return 0;
    }
    for (const [id, { client }] of this.#channels) {
      if (client === 'gone' && !this.#taskIds.has(id) && !this.#creating.has(id)) {
        this.#channels.delete(id);
      }
    }
    const deadlines = steps.flatMap((step) => (step.type === 'wait' ? (step.untilMs ?? []) : []));
    return deadlines.length === 0 ? undefined : Math.min(...deadlines) - nowMs;
  }

  stop(): void {
    this.#unsubscribe();
    this.#channels.forEach((channel) => {
      channel.fail(new SwarmError('unavailable', 'the task was stopped because the leader changed'));
    });
  }

  async #start(id: string, request: RunRequest, channel: RunChannel): Promise<void> {
    const { actor, principal, requestId } = request;
    const { value: task } = await this.#ports.update<Task>(
      {
        actor,
        principal,
        requestId,
        placesTasks: true,
        audit: (created) => ({
          action: 'service.run',
          target: targetOf(created),
          ...detailFields(`task ${id}: ${commandOf(created)}`),
        }),
      },
      (tx) => createOneOff(tx, request, { id, allocator: this.#allocator }),
    );
    const nodeId = task.nodeId ?? '';
    const node = this.#ports.view((tx) => nodeTitle(tx, nodeId));
    channel.connect({ taskId: id, nodeId, node }, () =>
      this.#ports.openOnNode(nodeId, { kind: 'run', taskId: id }),
    );
  }

  #plan(tx: ReadTx, nowMs: number): { readonly task: Task; readonly step: OneOffStep }[] {
    return [...this.#taskIds]
      .flatMap((id) => tx.get('task', id) ?? [])
      .map((task) => {
        const client = this.#channels.get(task.id)?.client ?? 'unknown';
        return { task, step: planOneOff(tx, task, { client, nowMs }) };
      });
  }

  /** A node that is pulling an image does not respond until the pull ends, so the client does not wait for it. */
  #failIfStoppedEarly(task: Task): void {
    if (task.desiredState === 'shutdown' && compareTaskStates(task.status.state, 'ready') < 0) {
      const cancelled = new SwarmError('cancelled', 'the task was cancelled while it was starting');
      this.#channels.get(task.id)?.fail(interruptionOf(task) ?? cancelled);
    }
  }

  #onApplied({ events }: AppliedEntry): void {
    let isDue = false;
    for (const event of events) {
      if (event.kind !== 'task' || !isClientRun(event.new ?? event.old)) {
        isDue ||= this.#taskIds.size > 0 && WATCHED_KINDS.has(event.kind);
        continue;
      }
      isDue = true;
      if (event.new === undefined) {
        this.#taskIds.delete(event.id);
        this.#channels.get(event.id)?.fail(new SwarmError('unavailable', 'the node of the task is down'));
      } else {
        this.#taskIds.add(event.id);
        this.#failIfStoppedEarly(event.new);
      }
    }
    if (isDue) {
      this.#term.wake();
    }
  }
}

function applyStep(tx: WriteTx, task: Task, step: OneOffStep): void {
  if (task.oneOff === undefined || step.type === 'wait') {
    return;
  }
  const oneOff = step.reason === undefined ? task.oneOff : { ...task.oneOff, stopReason: step.reason };
  if (step.type === 'stop') {
    tx.patch('task', task.id, { desiredState: 'shutdown', oneOff });
    return;
  }
  // The version makes the removal, and with it the audit entry, happen once.
  tx.remove('task', task.id, { version: task.version });
  tx.record({
    type: 'audit',
    atMs: tx.nowMs,
    actor: oneOff.actor,
    action: 'service.runEnd',
    target: targetOf(task),
    outcome: task.status.state === 'complete' ? 'ok' : 'failed',
    ...detailFields(outcomeOf(tx, { ...task, oneOff })),
    requestId: task.requestId ?? task.id,
  });
}

function targetOf({ oneOff, serviceName }: Task): { kind: string; id: string; name: string } {
  return { kind: 'service', id: oneOff?.serviceId ?? '', name: serviceName };
}

/** Returns the command line. Invalid Unicode is replaced, so that no command can stay out of the audit log. */
function commandOf({ spec }: Task): string {
  const { command = [], args = [] } = spec.container;
  const line = [...command.filter(Boolean), ...args].map((word) => shellQuoteIfNeeded(word)).join(' ');
  return line === '' ? 'default command of the image' : Buffer.from(line.slice(0, 1900)).toString();
}

/** Returns the error for a task that the leader stopped against the will of its client. */
function interruptionOf(task: Task | undefined): SwarmError | undefined {
  const reason = task?.oneOff?.stopReason;
  const message = task && stopMessageOf(task);
  if (message === undefined || reason === 'cancelled' || task?.status.state === 'complete') {
    return undefined;
  }
  const code = reason === 'timeout' ? 'deadline_exceeded' : 'unavailable';
  return new SwarmError(code, `the task was stopped because ${message}`, {
    details: reason === 'timeout' ? { code: 'timeout' } : {},
  });
}
