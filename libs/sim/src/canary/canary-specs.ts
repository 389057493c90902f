import type { Prng } from '@skep/kernel';
import { STACK_LABEL, type Service, type ServiceSpec } from '@skep/model';

import type { Response } from '../proxy/sim-proxy.ts';
import { NO_REPAIR_LABEL } from '../swarm/workload.ts';

export const MIN_REQUESTS = 20;
export const STEP_MS = 5_000;

/** A stack with one service. The name is that of the stack and of the service, and the service's ID. */
export interface App {
  readonly name: string;
  /** Empty for blue-green. */
  readonly steps: readonly number[];
  readonly isManual: boolean;
  readonly keepMs: number;
}

/** What a user deploys. `image` is a name that `SimEngine` knows, and `flaw` affects only the responses. */
export interface Release {
  readonly image: string;
  readonly flaw?: 'errors' | 'lags' | 'hangs';
  readonly replicas?: number;
}

export function drawApp(name: string, random: Prng): App {
  return {
    name,
    steps: random.pick([[], [50], [50], [20, 60]]),
    isManual: random.chance(0.35),
    keepMs: random.pick([0, 0, 8_000, 20_000]),
  };
}

export function drawRelease(random: Prng): Release {
  const release = random.pick<Release>([
    { image: 'good' },
    { image: 'good' },
    { image: 'slow' },
    { image: 'good', flaw: 'errors' },
    { image: 'good', flaw: random.pick(['lags', 'hangs'] as const) },
    { image: random.pick(['abort', 'crash', 'absent', 'sick', 'hung']) },
  ]);
  return random.chance(0.2) ? { ...release, replicas: 1 + random.nextInt(4) } : release;
}

export const replicasOf = ({ mode }: ServiceSpec): number => (mode.type === 'replicated' ? mode.replicas : 0);
export const imageOf = ({ spec }: Pick<Service, 'spec'>): string => spec.task.container.image;

/** Whether the containers of an image keep running. */
export const isStable = (image: string): boolean => /^(?:good|slow):/.test(image);
export const isGood = (image: string): boolean => isStable(image) && !image.includes('-');

/** Each release has its own tag. */
export function specOf(
  app: App,
  release: Release,
  tag: number,
  current: ServiceSpec | undefined,
): ServiceSpec {
  const { name, steps, isManual, keepMs } = app;
  const { image, flaw, replicas = current === undefined ? 3 : replicasOf(current) } = release;
  const canary = {
    'skep.update.steps': steps.join(),
    'skep.update.step-duration': `${String(STEP_MS)}ms`,
    'skep.update.min-requests': String(MIN_REQUESTS),
  };
  return {
    name,
    labels: {
      [STACK_LABEL]: name,
      [NO_REPAIR_LABEL]: '',
      'skep.domain': `${name}.example`,
      'skep.domain.port': '80',
      'skep.update.strategy': steps.length > 0 ? 'canary' : 'blue-green',
      'skep.update.promotion': isManual ? 'manual' : 'automatic',
      'skep.update.keep': `${String(keepMs)}ms`,
      'skep.update.deadline': '20s',
      ...(steps.length > 0 ? canary : {}),
    },
    mode: { type: 'replicated', replicas },
    task: {
      container: { image: `${image}:${String(tag)}${flaw === undefined ? '' : `-${flaw}`}` },
      restart: { delayNs: 1e9 },
    },
    update: { monitorNs: 2e9, order: 'start-first' },
    rollback: { monitorNs: 2e9, order: 'start-first' },
  };
}

/** A good revision also has a few errors and slow responses. */
export function responseOf(image: string, random: Prng): Response {
  if (image.endsWith('-hangs')) {
    return 'none';
  }
  const isSlow = image.endsWith('-lags') || random.chance(0.005);
  return {
    isError: image.endsWith('-errors') || random.chance(0.003),
    latencyMs: isSlow ? 600 : 10 + random.nextInt(20),
  };
}
