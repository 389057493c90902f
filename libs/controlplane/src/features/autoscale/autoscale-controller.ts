import { SwarmError, errorMessage, isDeepEqual, isSwarmError } from '@skep/kernel';
import type { AutoscaleStatus, Service } from '@skep/model';
import {
  evaluateAutoscale,
  type AutoscaleEvaluation,
  type AutoscaleHistory,
  type AutoscaleSamples,
} from '@skep/orchestrator';
import { applyAutoscale } from '@skep/orchestrator/features/autoscale/autoscale';
import { autoscaleEventOf, describeEvent } from '@skep/reasons';
import { LANGUAGES } from '@skep/reasons/languages';
import type { ReadTx } from '@skep/store';

import { detailFields } from '../../cluster/audit/audit-detail.ts';
import { summarize } from '../../cluster/audit/diff.ts';
import type { UsageView } from '../../cluster/dispatcher/nodes/usage-cache.ts';
import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState, type EventDraft } from '../../consensus/state/state-access.ts';

/** Half of the shortest reporting interval of nodes. */
const TICK_MS = 5000;

type Decision = NonNullable<AutoscaleEvaluation['decision']>;

export interface AutoscalePorts extends ChangesState, ControllerPorts {
  readonly usage: () => UsageView;
  readonly newId: () => string;
}

/**
 * Sets the replica count of services that have autoscaling labels. The stabilisation windows are in memory, so a new
 * leader observes a full window before it scales.
 */
export class AutoscaleController implements Controller {
  readonly #ports: AutoscalePorts;
  readonly #signal: AbortSignal;
  #histories = new Map<string, AutoscaleHistory>();

  constructor(ports: AutoscalePorts, { signal }: Term) {
    this.#ports = ports;
    this.#signal = signal;
  }

  async reconcile(): Promise<number> {
    const histories = new Map<string, AutoscaleHistory>();
    const decisions = new Map<Service, Decision>();
    this.#ports.view((tx) => {
      for (const service of tx.find('service', 'usesAutoscaling')) {
        const { history, decision } = this.#evaluate(tx, service) ?? {};
        if (history !== undefined) {
          histories.set(service.id, history);
        }
        if (decision !== undefined) {
          decisions.set(service, decision);
        }
      }
    });
    this.#histories = histories;
    await Promise.all([...decisions].map(([service, decision]) => this.#commit(service, decision)));
    return TICK_MS;
  }

  /** Returns the current status of a service, or undefined if it is not autoscaled. It changes nothing. */
  statusOf(tx: ReadTx, service: Service): AutoscaleStatus | undefined {
    return this.#evaluate(tx, service)?.status;
  }

  #evaluate(tx: ReadTx, service: Service): AutoscaleEvaluation | undefined {
    const { clock } = this.#ports;
    return evaluateAutoscale({
      tx,
      service,
      samples: this.#samples,
      history: this.#histories.get(service.id),
      nowMs: clock.nowMs(),
      monotonicMs: clock.monotonicMs(),
    });
  }

  readonly #samples: AutoscaleSamples = {
    node: (nodeId) => this.#ports.usage().node(nodeId),
    task: (nodeId, taskId, metric) => {
      const measured = this.#ports.usage().task(nodeId, taskId);
      if (metric === 'cpu') {
        return measured?.perSecond.cpuSecondsTotal;
      }
      // More replicas do not reduce the page cache of a task.
      const { memoryBytes, activeCacheBytes = 0 } = measured?.figures ?? {};
      return memoryBytes === undefined ? undefined : Math.max(0, memoryBytes - activeCacheBytes);
    },
    requests: (nodeId, routeIds) => this.#ports.usage().requests(nodeId, routeIds),
  };

  /** Commits the count, the event and the audit entry as one entry. It never throws: the next pass decides again. */
  async #commit(seen: Service, decision: Decision): Promise<void> {
    const { log } = this.#ports;
    const target = { kind: 'service', id: seen.id, name: seen.spec.name };
    const change = summarize([{ path: 'mode.replicas', before: decision.from, after: decision.to }]);
    const audit = { action: 'service.autoscale', target, ...detailFields(change) };
    try {
      await this.#ports.update(
        { ...leaderContext(this.#ports, [toEvent(target, decision)]), audit },
        (tx) => {
          this.#signal.throwIfAborted();
          if (!isDeepEqual(tx.get('service', seen.id), seen)) {
            throw new SwarmError('version_conflict', `service ${target.name} changed during the decision`);
          }
          applyAutoscale(tx, seen, decision);
        },
      );
      log.info({ service: target.name, ...decision }, 'autoscaled a service');
    } catch (error) {
      if (!this.#signal.aborted && !isSwarmError(error, 'version_conflict')) {
        log.warn({ service: target.name, reason: errorMessage(error) }, 'failed to autoscale a service');
      }
    }
  }
}

function toEvent(target: EventDraft['target'], decision: Decision): EventDraft {
  const event = { ...autoscaleEventOf(decision), target };
  return { ...event, message: describeEvent(event, { texts: LANGUAGES.en, time: String }) ?? '' };
}
