import { Controller, Inject } from '@nestjs/common';
import { type ExplainView, type RequestOf } from '@skep/contract';
import { serviceSummary, type ControlPlane } from '@skep/controlplane';
import { defined, type Clock } from '@skep/kernel';
import { failoverSettingsOf, slotOrNodeOf, type Task } from '@skep/model';
import { fitsOf, hasLocalData } from '@skep/orchestrator';
import { resolveService, resolveTask } from '@skep/orchestrator/core/commands/resolve';
import {
  dataPathReasons,
  exitMeaning,
  overlayNodeIds,
  lacksOf,
  nodeProblem,
  smallestChange,
  taskFacts,
  taskState,
  type ViewState,
  type Reason,
  type NodeFit,
  type Reader,
} from '@skep/reasons';
import { completeState, type ReadTx } from '@skep/store';

import { permissionsOfPrincipal } from '../../access/authorization.ts';
import { LeaderClient } from '../../core/leader-client.ts';
import { Localized } from '../../core/localized.decorator.ts';
import { findNode, nodeName, taskName } from '../../core/lookup.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import {
  nodesOf,
  problemOfService,
  problemOfTask,
  withWhy,
  type ExplainContext,
} from '../../views/findings.ts';
import { markStale } from '../../views/node-freshness.ts';
import { LogCollector } from '../../ws/log-collector.ts';

const ATTEMPTS_MAX = 10;
const LINES = 20;

/**
 * Explains why a task, service or node is unhealthy: the cause, the previous attempts, the last log lines and the
 * placement options.
 */
@Controller()
export class ExplainController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LogCollector) private readonly logs: LogCollector,
    @Inject(LeaderClient) private readonly leader: LeaderClient,
  ) {}

  @Handles('explainTask')
  task(
    @Input() { params }: RequestOf<'explainTask'>,
    @Localized() reader: Reader,
    @From() caller: Caller,
  ): Promise<ExplainView> {
    const nowMs = this.clock.nowMs();
    const [view, task] = this.controlPlane.view((tx) => {
      const found = resolveTask(tx, params.task);
      const finding = problemOfTask(tx, found, nowMs) ?? dataPathFailure(tx, overlayNodeIds([found]));
      const state = taskState(taskFacts(found), tx.get('node', found.nodeId ?? ''));
      return [explain(tx, { name: taskName(found), finding, task: found, state }, { reader, nowMs }), found];
    });
    return this.#withLines(view, task, caller);
  }

  @Handles('explainService')
  service(
    @Input() { params }: RequestOf<'explainService'>,
    @Localized() reader: Reader,
    @From() caller: Caller,
  ): Promise<ExplainView> {
    const nowMs = this.clock.nowMs();
    const [view, task] = this.controlPlane.view((tx) => {
      const found = resolveService(tx, params.service);
      const finding =
        problemOfService(tx, found, nowMs) ??
        dataPathFailure(tx, overlayNodeIds(tx.tasksByService(found.id)));
      const { culprit, state } = serviceSummary(tx, found, nowMs);
      const shown = finding && tx.get('task', culprit?.id ?? '');
      return [explain(tx, { name: found.spec.name, finding, task: shown, state }, { reader, nowMs }), shown];
    });
    return this.#withLines(view, task, caller);
  }

  @Handles('explainNode')
  node(@Input() { params }: RequestOf<'explainNode'>, @Localized() reader: Reader): ExplainView {
    return this.controlPlane.view((tx) => {
      const node = markStale(findNode(tx, params.node, this.controlPlane.nodeId), this.leader.freshness);
      const finding =
        nodeProblem(node, tx.list('node'), failoverSettingsOf(tx.cluster())) ??
        dataPathFailure(tx, new Set([node.id]));
      return explain(tx, { name: nodeName(node), finding }, { reader, nowMs: this.clock.nowMs() });
    });
  }

  /** Adds log lines if the caller may read logs and the task has had a container. */
  async #withLines(view: ExplainView, task: Task | undefined, caller: Caller): Promise<ExplainView> {
    const mayRead = this.controlPlane
      .view((tx) => permissionsOfPrincipal(tx, caller.principal))
      .includes('task.logs');
    if (view.why === undefined || task?.status.container?.containerId === undefined || !mayRead) {
      return view;
    }
    const { lines } = await this.logs.collect({ task: [task.id], previous: true, tail: LINES });
    return { ...view, lines: lines.map(({ text }) => text) };
  }
}

function dataPathFailure(tx: ReadTx, nodeIds: ReadonlySet<string>): Reason | undefined {
  return dataPathReasons(nodeIds, tx.list('node'))[0];
}

interface Subject {
  readonly name: string;
  readonly finding: Reason | undefined;
  readonly task?: Task | undefined;
  readonly state?: ViewState;
}

const STATE_NAMES: Readonly<Record<string, string>> = {
  'service.zero': '0 replicas',
  'service.sleeping': 'sleeping until the next request',
  'service.jobRunning': 'job running',
};

function stateName({ family, label }: ViewState): string | undefined {
  return family === 'ok' ? undefined : (STATE_NAMES[label] ?? label.slice(label.indexOf('.') + 1));
}

function explain(tx: ReadTx, subject: Subject, context: ExplainContext): ExplainView {
  const { name, finding, task } = subject;
  const { reader } = context;
  const view = withWhy(
    { name, state: subject.state && stateName(subject.state), chain: [], lines: [] },
    finding,
    reader,
  );
  if (task === undefined) {
    return view;
  }
  const { container, err, state } = task.status;
  const code = container?.exitCode;
  return defined({
    ...view,
    taskId: task.id,
    exit: code === undefined ? undefined : defined({ code, meaning: exitMeaning(code, reader.texts) }),
    error: err,
    chain: chainOf(tx, task, context),
    placement: state === 'pending' ? placementOf(tx, task, reader) : undefined,
  });
}

/** Returns the attempts in a task's slot, oldest first. */
function chainOf(tx: ReadTx, task: Task, { reader, nowMs }: ExplainContext): ExplainView['chain'] {
  return tx
    .tasksByService(task.serviceId)
    .filter((other) => slotOrNodeOf(other) === slotOrNodeOf(task))
    .toSorted((a, b) => a.createdAtMs - b.createdAtMs)
    .slice(-ATTEMPTS_MAX)
    .map((attempt) => {
      const { why } = withWhy({}, problemOfTask(tx, attempt, nowMs), reader);
      const { state, atMs } = attempt.status;
      return defined({ taskId: attempt.id, atMs, state, headline: why?.headline });
    });
}

function placementOf(tx: ReadTx, task: Task, reader: Reader): ExplainView['placement'] {
  const service = tx.get('service', task.serviceId);
  if (service === undefined) {
    return undefined;
  }
  const nodeOf = nodesOf(tx);
  const fits = fitsOf(completeState(tx), service, task).flatMap((fit): NodeFit[] => {
    const node = nodeOf(fit.nodeId);
    // A task of a global service can run only on its own node.
    const isCandidate = task.nodeId === undefined || task.nodeId === fit.nodeId;
    return node === undefined || !isCandidate ? [] : [{ ...fit, node }];
  });
  const { nanoCpus = 0, memoryBytes = 0 } = task.spec.resources?.reservations ?? {};
  return defined({
    nodes: fits.map((fit) => ({
      id: fit.node.id,
      name: nodeName(fit.node),
      reasons: lacksOf(fit, reader),
    })),
    change: smallestChange(fits, {
      service: service.spec.name,
      nanoCpus,
      memoryBytes,
      hasLocalData: hasLocalData(tx, service, task),
    }),
  });
}
