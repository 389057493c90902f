import { defined, type Prng } from '@skep/kernel';
import {
  AT_MOST_ONCE_LABEL,
  STACK_LABEL,
  START_AFTER_LABEL,
  type Mount,
  type ServiceSpec,
  type UpdateConfig,
} from '@skep/model';
import { createService, updateService } from '@skep/orchestrator/features/services/service';
import type { WriteTx } from '@skep/store';

import { PROBED_LABEL } from '../swarm/sim-engine.ts';
import { NO_REPAIR_LABEL } from '../swarm/workload.ts';

export const DEADLINE_LABEL = 'skep.update.deadline';
export const MONITOR_MS = 2_000;
const RESTART_DELAY_NS = 1e9;
const READINESS_CHECK = {
  'skep.readiness.command': 'check',
  'skep.readiness.interval': '1s',
  'skep.readiness.retries': '2',
};

/** A stack with one application. The name is that of the stack and of the service, and the service's ID. */
export interface App {
  readonly name: string;
  readonly kind: 'replicated' | 'global' | 'volume' | 'atMostOnce';
  readonly migration: 'none' | 'job' | 'oneShot' | 'preStart';
  /** The default deadline is longer than a run. */
  readonly deadlineMs: number | undefined;
  /** It has a readiness check instead of a health check. */
  readonly isProbed: boolean;
}

/** What a user deploys. Images are given without a tag; see `SimEngine` for their behaviour. */
export interface Release {
  /** Undefined keeps the image, and runs no migration. */
  readonly image: string | undefined;
  readonly migrationImage: string;
  readonly constraints?: string[];
  readonly memoryBytes?: number;
  readonly update: UpdateConfig;
  readonly rollback: UpdateConfig;
}

export const migrationOf = ({ name }: App): string => `${name}-migrate`;

/** Each release has its own tag. A later release has a higher one. */
export const tagOf = (image: string): number => Number(/:(\d+)/.exec(image)?.[1]);

export const isCrashing = (image: string): boolean => image.startsWith('abort:');

export function drawApp(name: string, isProbed: boolean, random: Prng): App {
  return {
    name,
    isProbed,
    kind: random.pick(['replicated', 'replicated', 'replicated', 'global', 'global', 'volume', 'atMostOnce']),
    migration: random.pick(['none', 'none', 'job', 'oneShot', 'preStart']),
    deadlineMs: random.pick([undefined, 12_000, 20_000]),
  };
}

export function drawGoodRelease(random: Prng): Release {
  const policy = (failureAction: UpdateConfig['failureAction']): UpdateConfig =>
    defined({
      parallelism: random.pick([0, 1, 1, 2]),
      delayNs: random.pick([0, 0, 1e9]),
      monitorNs: MONITOR_MS * 1e6,
      order: random.pick(['stop-first', 'start-first'] as const),
      failureAction,
    });
  return {
    image: random.pick(['good', 'good', 'slow']),
    migrationImage: 'done',
    update: policy(random.pick(['pause', 'pause', 'rollback', 'rollback', 'continue'])),
    rollback: policy(random.pick(['pause', 'pause', 'continue'])),
  };
}

export function drawRelease(random: Prng, nodeIds: readonly string[]): Release {
  const good = drawGoodRelease(random);
  const image = random.pick([good.image, undefined]);
  const move = [`node.id${random.pick(['==', '!='])}${random.pick(nodeIds)}`];
  const broken = random.pick(['invalid', 'nostart', 'abort', 'sick', 'hung']);
  const change = random.pick<Partial<Release>>([
    {},
    {},
    { image: 'absent' },
    { image: broken },
    { image: broken },
    { image: 'abort' },
    { image: broken, constraints: move },
    { image, constraints: move },
    { image, constraints: ['node.id==gone'] },
    { memoryBytes: random.pick([64 * 1024 ** 2, 1024 ** 4]) },
    // A `good` container never exits, so that migration hangs.
    { migrationImage: random.pick(['abort', 'absent']) },
    { migrationImage: random.pick(['abort', 'good']) },
  ]);
  return { ...good, ...change };
}

/** Creates or updates the services of an application in one transaction, as a stack deploy does. */
export function deploy(tx: WriteTx, app: App, release: Release): void {
  const current = tx.get('service', app.name)?.spec;
  const tag = String(tx.logIndex);
  const migrationImage = `${release.migrationImage}:${tag}`;
  const volume: Mount = { type: 'volume', source: `${app.name}-data`, target: '/data' };
  const kept = release.image === undefined ? current?.task.container : undefined;
  const spec = appSpec(
    app,
    release,
    kept ?? {
      image: `${release.image ?? ''}:${tag}`,
      ...(app.isProbed ? { labels: { [PROBED_LABEL]: '' } } : {}),
      ...(app.kind === 'volume' ? { mounts: [volume] } : {}),
      ...(app.migration === 'preStart' ? { hooks: { preStart: [{ image: migrationImage }] } } : {}),
    },
  );
  const jobs = hasJob(app) && kept === undefined ? [migrationSpec(app, release, migrationImage)] : [];
  for (const each of [...jobs, { ...spec, mode: current?.mode ?? spec.mode }]) {
    if (current === undefined) {
      createService(tx, each, { newId: () => each.name });
    } else {
      updateService(tx, { service: each.name, spec: each });
    }
  }
}

const hasJob = ({ migration }: App): boolean => migration === 'job' || migration === 'oneShot';

const labelsOf = ({ name }: App): Record<string, string> => ({ [STACK_LABEL]: name, [NO_REPAIR_LABEL]: '' });

function appSpec(app: App, release: Release, container: ServiceSpec['task']['container']): ServiceSpec {
  const { name, kind, deadlineMs } = app;
  const { update, rollback, constraints = [], memoryBytes } = release;
  const order = kind === 'atMostOnce' ? ({ order: 'stop-first' } as const) : {};
  return {
    name,
    labels: {
      ...labelsOf(app),
      ...(kind === 'atMostOnce' ? { [AT_MOST_ONCE_LABEL]: 'true' } : {}),
      ...(app.isProbed ? READINESS_CHECK : {}),
      ...(hasJob(app) ? { [START_AFTER_LABEL]: `${migrationOf(app)}:completed` } : {}),
      ...(deadlineMs === undefined ? {} : { [DEADLINE_LABEL]: `${String(deadlineMs)}ms` }),
    },
    mode:
      kind === 'global'
        ? { type: 'global' }
        : { type: 'replicated', replicas: kind === 'replicated' ? 3 : 1 },
    task: {
      container,
      restart: { delayNs: RESTART_DELAY_NS },
      placement: { constraints },
      ...(memoryBytes === undefined ? {} : { resources: { reservations: { memoryBytes } } }),
    },
    update: { ...update, ...order },
    rollback: { ...rollback, ...order },
  };
}

function migrationSpec(app: App, { update }: Release, image: string): ServiceSpec {
  const restart = { condition: 'on-failure', delayNs: RESTART_DELAY_NS, maxAttempts: 3 } as const;
  const base = { name: migrationOf(app), labels: labelsOf(app), task: { container: { image }, restart } };
  return app.migration === 'job'
    ? { ...base, mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } }
    : { ...base, mode: { type: 'replicated', replicas: 1 }, update: { ...update, order: 'stop-first' } };
}
