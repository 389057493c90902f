import { SwarmError, isSwarmError } from '@skep/kernel';
import type { Service } from '@skep/model';
import { activeStageOf } from '@skep/model/staged-update';
import { advanceStage, type StageDecision, type StageTraffic } from '@skep/orchestrator';
import { applyStageDecision } from '@skep/orchestrator/features/canary/staged-update';

import type { ReadsProxies } from '../../cluster/dispatcher/nodes/proxy-feed.ts';
import type { Controller, ControllerPorts, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext, type ChangesState } from '../../consensus/state/state-access.ts';
import { TrafficWindow } from './traffic-window.ts';

const TICK_MS = 500;
/** It is shorter than the default monitor period, so it does not delay a first step. */
const UNUSED_TICK_MS = 3000;

const AUDITED: Partial<Record<StageDecision['type'], string>> = {
  switch: 'service.switch',
  abort: 'service.abort',
};

export interface CanaryPorts extends ChangesState, ControllerPorts, ReadsProxies {
  readonly newId: () => string;
}

interface Step {
  /** A new weight, or a start after a stop, begins a new measurement. */
  readonly key: string;
  readonly specVersion: number;
  readonly window: TrafficWindow;
}

/** Advances canary and blue-green updates, and aborts a canary that is worse than the last good revision. */
export class CanaryController implements Controller {
  readonly #ports: CanaryPorts;
  readonly #signal: AbortSignal;
  #steps = new Map<string, Step>();
  readonly stop: () => void;

  constructor(ports: CanaryPorts, { signal }: Term) {
    this.#ports = ports;
    this.#signal = signal;
    this.stop = ports.proxies().onReport((report) => {
      for (const each of report.t === 'trials' ? report.services : []) {
        const step = this.#steps.get(each.serviceId);
        if (step?.specVersion === each.specVersion) {
          step.window.record(each, ports.clock.monotonicMs());
        }
      }
    });
  }

  async reconcile(): Promise<number> {
    const { clock } = this.#ports;
    const steps = new Map<string, Step>();
    const decisions = this.#ports.view((tx) =>
      tx.find('service', 'usesStagedUpdate').flatMap((service) => {
        const step = this.#stepOf(service);
        steps.set(service.id, step);
        const traffic = step.window.read(clock.monotonicMs());
        const decision = advanceStage({ tx, service, traffic, nowMs: clock.nowMs() });
        return decision === undefined ? [] : { service, decision };
      }),
    );
    this.#steps = steps;
    await Promise.all(decisions.map(({ service, decision }) => this.#commit(service, decision)));
    return steps.size === 0 ? UNUSED_TICK_MS : TICK_MS;
  }

  /** Returns what this leader has measured in the current step. */
  trafficOf(service: Service): StageTraffic {
    return this.#stepOf(service).window.read(this.#ports.clock.monotonicMs());
  }

  #stepOf(service: Service): Step {
    const { id, specVersion, resumedAtMs } = service;
    const key = [specVersion, activeStageOf(service)?.weight, resumedAtMs].join();
    const known = this.#steps.get(id);
    return known?.key === key
      ? known
      : { key, specVersion, window: new TrafficWindow(this.#ports.clock.monotonicMs()) };
  }

  async #commit(seen: Service, decision: StageDecision): Promise<void> {
    const action = AUDITED[decision.type];
    const target = { kind: 'service', id: seen.id, name: seen.spec.name };
    const context = {
      ...leaderContext(this.#ports),
      ...(action === undefined ? {} : { audit: { action, target } }),
    };
    try {
      await this.#ports.update(context, (tx) => {
        this.#signal.throwIfAborted();
        if (tx.get('service', seen.id)?.version !== seen.version) {
          throw new SwarmError('version_conflict', `service ${target.name} changed during the decision`);
        }
        applyStageDecision(tx, seen, decision);
      });
    } catch (error) {
      if (!isSwarmError(error, 'version_conflict')) {
        throw error;
      }
    }
  }
}
