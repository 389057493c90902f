import { Inject, Injectable } from '@nestjs/common';
import type { Logger } from 'pino';

import type { UsageMark } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { defined, errorMessage } from '@skep/kernel';
import type { Deployment, Service, Task } from '@skep/model';

import { taskName } from '../../core/lookup.ts';
import { CONTROL_PLANE, LOGGER } from '../../core/tokens.ts';
import { HistoryReader } from '../../history/history-reader.ts';
import type { EventQuery } from '../../history/store-events.ts';
import { deploymentsOfEvents } from './event-deployments.ts';
import type { UsageTarget } from './usage-target.ts';

/** More than a chart can show. */
const ANNOTATIONS_MAX = 100;
/** Keeps a crash loop from displacing the rollout that caused it. */
const FAILURES_MAX = 20;
/** Limits the database queries for one chart. */
const NUMBERED_SERVICES_MAX = 10;
const ROLLOUTS = ['rollout.', 'service.created', 'service.updated'];
const NODE_FAILURES = ['node.down'];

export interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Finds the events that annotate a usage chart: rollouts, task failures and node failures. */
@Injectable()
export class UsageAnnotations {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(HistoryReader) private readonly reader: HistoryReader,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  of({ kind, id, tasks }: UsageTarget, span: Span): Promise<UsageMark[]> {
    const filter = {
      cluster: { action: [...ROLLOUTS, ...NODE_FAILURES] },
      node: { action: NODE_FAILURES, target: id },
      service: { action: ROLLOUTS, target: id },
      task: { action: ROLLOUTS, target: tasks[0]?.serviceId ?? '' },
      route: { action: ROLLOUTS, target: tasks[0]?.serviceId ?? id },
    }[kind];
    const failures = tasks
      .flatMap(failureAnnotation)
      // Node and cluster charts show only OOM kills.
      .filter(({ action }) => (kind !== 'node' && kind !== 'cluster') || action === 'task.oom');
    return this.#merge(filter, failures, span);
  }

  ofServices(services: readonly Service[], tasks: readonly Task[], span: Span): Promise<UsageMark[]> {
    const name = services.map(({ spec }) => spec.name);
    return this.#merge({ action: ROLLOUTS, name }, tasks.flatMap(failureAnnotation), span);
  }

  async #merge(
    filter: EventQuery,
    failures: readonly UsageMark[],
    { fromMs, untilMs }: Span,
  ): Promise<UsageMark[]> {
    const ended = failures
      .filter(({ atMs }) => atMs >= fromMs && atMs < untilMs)
      .sort((a, b) => a.atMs - b.atMs)
      .slice(-FAILURES_MAX);
    return [
      ...(await this.#events({ ...filter, sinceMs: Math.floor(fromMs), untilMs, limit: ANNOTATIONS_MAX })),
      ...ended,
    ]
      .sort((a, b) => a.atMs - b.atMs)
      .slice(-ANNOTATIONS_MAX);
  }

  /** Returns no events after an error, because the chart is useful without them. */
  async #events(query: EventQuery): Promise<UsageMark[]> {
    try {
      const { items } = await this.reader.events(query);
      const deployments = this.controlPlane.view((tx) => deploymentsOfEvents(tx, items));
      const numbers = await this.#revisionNumbers([...deployments.values()]);
      return items.toReversed().map(({ id, atMs, action, severity, message, target, attributes }) => {
        const found = deployments.get(id);
        const deployment =
          found &&
          defined<NonNullable<UsageMark['deployment']>>({
            id: found.id,
            name: found.name,
            ...numbers.get(found),
          });
        return defined<UsageMark>({ atMs, action, severity, message, target, attributes, deployment });
      });
    } catch (error: unknown) {
      this.logger.debug({ err: errorMessage(error) }, 'failed to read the events for a usage chart');
      return [];
    }
  }

  /** Returns the revision numbers that users see. Only the history database has those of a service. */
  async #revisionNumbers(deployments: readonly Deployment[]): Promise<Map<Deployment, RevisionNumbers>> {
    const numbers = new Map<Deployment, RevisionNumbers>(
      deployments.map((each) => [each, { revision: each.kind === 'stack' ? each.revision : undefined }]),
    );
    const byService = Map.groupBy(
      deployments.filter(({ kind }) => kind === 'service'),
      ({ targetId = '' }) => targetId,
    );
    for (const [serviceId, own] of [...byService].slice(0, NUMBERED_SERVICES_MAX)) {
      const page = await this.reader.serviceRevisions(serviceId, {}).catch(() => undefined);
      for (const each of own) {
        const found = page?.items.find(({ revision }) => revision === each.revision);
        numbers.set(each, { revision: found?.number, release: found?.release });
      }
    }
    return numbers;
  }
}

type RevisionNumbers = Pick<NonNullable<UsageMark['deployment']>, 'revision' | 'release'>;

function failureAnnotation(task: Task): UsageMark[] {
  const { status, endedAtMs = status.atMs } = task;
  if (status.state !== 'failed') {
    return [];
  }
  const name = taskName(task);
  const exitCode = status.container?.exitCode;
  const [action, severity, outcome] =
    status.reason?.code === 'run.oom'
      ? (['task.oom', 'error', 'ran out of memory'] as const)
      : ([
          'task.failed',
          'warning',
          `failed${exitCode ? ` with exit code ${String(exitCode)}` : ''}`,
        ] as const);
  const target = { kind: 'task', id: task.id, name };
  const message = `${name} ${outcome}`;
  return [{ atMs: endedAtMs, action, severity, message, target, attributes: attributesOf(task) }];
}

/** Returns the same attributes as the event of a task that ended. */
function attributesOf({ serviceName, slot, nodeId, status: { reason } }: Task): Record<string, string> {
  const params = Object.entries(reason?.params ?? {}).map(
    ([name, value]) => [`reason.${name}`, value] as const,
  );
  return {
    service: serviceName,
    slot: String(slot),
    ...(nodeId === undefined ? {} : { node: nodeId }),
    ...(reason === undefined ? {} : { reason: reason.code, ...Object.fromEntries(params) }),
  };
}
