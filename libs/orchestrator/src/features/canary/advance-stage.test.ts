import type { Service, StagedUpdate, Task } from '@skep/model';
import { expect, test } from 'vitest';

import { addRunningTasks } from '../../testing/running-tasks.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { aTraffic, type TrafficSample } from '../../testing/traffic.ts';
import { createService } from '../services/service.ts';
import { advanceStage } from './advance-stage.ts';

const NOW_MS = 60_000;
const CANARY = { 'skep.update.strategy': 'canary' };
const MANUAL = { ...CANARY, 'skep.update.promotion': 'manual' };
const BLUE_GREEN = { 'skep.update.strategy': 'blue-green' };
const AT_10 = { weight: 10, target: 10, waitsFor: 'duration' } as const;
const AT_50 = { weight: 50, target: 50, waitsFor: 'duration' } as const;
const FAILING = { requests: 50, errors: 50 };
const PAUSED = { updateStatus: { state: 'paused', startedAtMs: 0, message: '', pausedBy: 'alice' } } as const;

interface Case {
  readonly stage?: Partial<StagedUpdate>;
  readonly labels?: Record<string, string>;
  readonly service?: Partial<Service>;
  /** Of 4 replicas. */
  readonly tasks?: number;
  readonly task?: Partial<Task>;
  readonly step?: TrafficSample;
  readonly recent?: TrafficSample;
  readonly observedMs?: number;
}

/** Returns the type of the decision, or the next `weight/target waitsFor`. */
function decide({ labels = CANARY, tasks = 4, step = { requests: 100 }, ...rest }: Case): string | undefined {
  const store = new TestStore();
  store.addNode('n1');
  const spec = aSpec('web', { mode: { type: 'replicated', replicas: 4 } });
  const created = store.run((tx) => createService(tx, spec, store));
  addRunningTasks(store, created, tasks, { proof: 'confirmed', ...rest.task });
  const { specVersion } = created;
  const versions = { specVersion, firstVersion: specVersion, liveVersion: 0 };
  const service: Service = {
    ...created,
    spec: { ...spec, labels },
    updateStatus: { state: 'updating', startedAtMs: 0, message: '' },
    stagedUpdate: {
      strategy: 'canary',
      ...versions,
      weight: 0,
      target: 10,
      waitsFor: 'tasks',
      sinceMs: 0,
      ...rest.stage,
    },
    ...rest.service,
  };
  const live = aTraffic({ requests: 1000 });
  const traffic = {
    step: { live, trial: aTraffic(step) },
    recent: { live, trial: aTraffic(rest.recent ?? { requests: 0 }) },
    observedMs: rest.observedMs ?? 300_000,
  };
  const decision = advanceStage({ tx: store.view, service, traffic, nowMs: NOW_MS });
  return decision?.type === 'advance'
    ? `${String(decision.stage.weight)}/${String(decision.stage.target)} ${decision.stage.waitsFor}`
    : decision?.type;
}

test.each<[string, Case, string | undefined]>([
  ['the first step begins with one task', { tasks: 1 }, '10/10 duration'],
  ['a step waits for its tasks', { stage: { target: 50 }, tasks: 1 }, undefined],
  ['a step waits for the proof of its tasks', { task: { proof: 'requested' } }, undefined],
  ['a task on an unreachable node does not count', { task: { nodeId: 'gone' } }, undefined],
  ['a step waits for its duration', { stage: AT_10, observedMs: 299_000 }, undefined],
  ['a step waits for traffic', { stage: AT_10, step: { requests: 99 } }, '10/10 traffic'],
  [
    'that wait is stored once',
    { stage: { ...AT_10, waitsFor: 'traffic' }, step: { requests: 0 } },
    undefined,
  ],
  ['the tasks of a step precede its weight', { stage: AT_10 }, '10/50 tasks'],
  ['the last step leads to the complete set', { stage: AT_50 }, '50/100 tasks'],
  ['the complete set switches', { stage: { weight: 50, target: 100 } }, 'switch'],
  ['an incomplete set does not switch', { stage: { target: 100, promotedBy: 'alice' }, tasks: 3 }, undefined],
  ['a manual canary stops after its last step', { stage: AT_50, labels: MANUAL }, '50/50 promotion'],
  ['it stays there', { stage: { ...AT_50, waitsFor: 'promotion' }, labels: MANUAL }, undefined],
  ['blue-green is manual by default', { stage: { target: 100 }, labels: BLUE_GREEN }, '0/100 promotion'],
  ['a promotion switches', { stage: { target: 100, promotedBy: 'alice' }, labels: BLUE_GREEN }, 'switch'],
  ['a service without a strategy skips the steps', { stage: AT_10, labels: {} }, '10/100 tasks'],
  ['errors abort', { stage: AT_10, step: FAILING, observedMs: 0 }, 'abort'],
  ['recent errors abort a long step', { stage: AT_10, step: { requests: 1e6 }, recent: FAILING }, 'abort'],
  ['errors before the first weight are tests', { step: FAILING }, '10/10 duration'],
  ['a paused update does not advance', { stage: AT_10, service: PAUSED }, undefined],
  ['a paused update aborts', { stage: AT_10, service: PAUSED, step: FAILING }, 'abort'],
  ['a stopped service waits', { stage: AT_10, service: { stopped: { by: 'alice', sinceMs: 0 } } }, undefined],
  ['the record stays with its spare tasks', { service: { specVersion: 99 } }, undefined],
  ['the record ends with them', { service: { specVersion: 99 }, tasks: 0 }, 'clear'],
])('%s', (_, input, decision) => {
  expect(decide(input)).toBe(decision);
});
