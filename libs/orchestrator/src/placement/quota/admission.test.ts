import { STACK_LABEL, sidecarNetwork, type ProjectQuota, type Service, type ServiceSpec } from '@skep/model';
import { toEntry, type WriteTx } from '@skep/store';
import { expect, test } from 'vitest';

import { newTask } from '../../core/slots/apply-task-plan.ts';
import { settledReleases } from '../../features/releases/stack-releases.ts';
import {
  createService,
  restartService,
  rollbackService,
  scaleService,
  updateService,
  withImage,
} from '../../features/services/service.ts';
import { startStack, stopStack } from '../../features/stacks/stack-stop.ts';
import { deployStack } from '../../features/stacks/stack.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { admit, reviewAdmission } from './admission.ts';
import { admissionNotes } from './notes.ts';
import { quotaStatusOf } from './status.ts';

const MIB = 2 ** 20;
const WEB = { service: 'team--web' };
const DIGEST = `sha256:${'a'.repeat(64)}`;

const replicated = (replicas: number): Partial<ServiceSpec> => ({ mode: { type: 'replicated', replicas } });
const limited = (mib: number): Partial<ServiceSpec> => ({
  task: { container: { image: 'sample' }, resources: { limits: { memoryBytes: mib * MIB } } },
});
const image = (name: string): Partial<ServiceSpec> => ({ task: { container: { image: name } } });
const domain = (host: string): Partial<ServiceSpec> => ({
  labels: { 'skep.domain': host, 'skep.domain.port': '80' },
});
const ports = (...numbers: number[]): Partial<ServiceSpec> => ({
  endpoint: {
    ports: numbers.map((publishedPort) => ({
      protocol: 'tcp',
      targetPort: 80,
      publishedPort,
      publishMode: 'host',
    })),
  },
});

class Team extends TestStore {
  constructor(quota: ProjectQuota = {}) {
    super();
    this.addNode('a', { labels: { pool: 'team' } });
    this.addNode('b');
    this.run((tx) => tx.create('project', { id: 'team', name: 'team', quota }));
  }

  setQuota(quota: ProjectQuota): void {
    this.run((tx) => tx.patch('project', 'team', { quota }));
  }

  /** Applies a change unless it is rejected, and returns the violated rules. */
  try(change: (tx: WriteTx) => unknown): string[] {
    const { value } = this.store.plan((tx) => {
      change(tx);
      return reviewAdmission(tx).map(({ rule }) => rule);
    }, this);
    if (value.length === 0) {
      this.run(change);
    }
    return value;
  }

  create(changes: Partial<ServiceSpec>, name = WEB.service): string[] {
    return this.try((tx) => createService(tx, aSpec(name, changes), this));
  }

  scale(replicas: number): string[] {
    return this.try((tx) => scaleService(tx, { ...WEB, replicas }));
  }

  update(changes: Partial<ServiceSpec>): string[] {
    return this.try((tx) => updateService(tx, { ...WEB, spec: { ...this.web.spec, ...changes } }));
  }

  get web(): Service {
    return this.view.byName('service', WEB.service)!;
  }
}

const JOB = { mode: { type: 'replicated-job', maxConcurrent: 2, totalCompletions: 9 } } as const;
const REGISTRIES = { registries: ['docker.io/library', 'registry.test:5000/team'] };

test.each<[ProjectQuota, Partial<ServiceSpec>, Partial<ServiceSpec>]>([
  [{ tasks: 2 }, replicated(2), replicated(3)],
  [{ tasks: 1 }, replicated(1), { mode: { type: 'global' } }],
  [
    { tasks: 2 },
    JOB,
    { ...JOB, labels: { 'skep.schedule': '@hourly', 'skep.schedule.concurrency': 'allow' } },
  ],
  [{ memoryBytes: 64 * MIB }, limited(64), { ...limited(33), ...replicated(2) }],
  [{ memoryBytes: 64 * MIB }, limited(8), {}],
  [{ publishedPorts: 1 }, ports(80), ports(80, 81)],
  [{ portRanges: ['8000-8010/tcp'] }, ports(8000, 8010), ports(8011)],
  [{ portRanges: ['8000-8010'] }, ports(8000), ports(0)],
  [{ domainSuffixes: ['team.test'] }, domain('team.test,*.team.test'), domain('myteam.test')],
  [{ domainSuffixes: ['a.team.test'] }, domain('x.a.team.test'), domain('*.team.test')],
  [REGISTRIES, image('nginx:1'), image('someone/nginx:1')],
  [REGISTRIES, image('registry.test:5000/team/app'), image('registry.test:5000/teams/app')],
  [
    REGISTRIES,
    {},
    { task: { container: { image: 'a', hooks: { preStart: [{ command: ['x'], image: 'other.test/a' }] } } } },
  ],
  [
    { nodeConstraints: ['node.labels.pool==team'] },
    { task: { container: { image: 'a' }, placement: { constraints: ['node.id==a'] } } },
    { task: { container: { image: 'a' }, placement: { constraints: ['node.id==b'] } } },
  ],
])('the quota %j admits %j, and rejects %j', (quota, good, bad) => {
  const team = new Team(quota);
  expect(team.create(bad)).toEqual(Object.keys(quota));
  expect(team.create(good)).toEqual([]);
});

test('a quota counts and binds only its own project', () => {
  const team = new Team({ tasks: 2 });
  expect([
    team.create(replicated(9), 'other'),
    team.create(replicated(9), 'a--b'),
    team.create(replicated(2)),
  ]).toEqual([[], [], []]);
});

test('a project over its quota can restart, update and shrink, but not grow', () => {
  const team = new Team();
  team.create({ ...replicated(5), ...image('old.test/app:1'), ...ports(80) });
  team.setQuota({ tasks: 2, memoryBytes: MIB, portRanges: [], registries: ['new.test'] });
  expect(quotaStatusOf(team.view, 'team').violations.map(({ rule }) => rule)).toEqual([
    'tasks',
    'memoryBytes',
    'portRanges',
    'registries',
  ]);
  expect(quotaStatusOf(team.view, 'team').violations.slice(2)).toMatchObject([
    { value: '80/tcp' },
    { value: 'old.test/app:1' },
  ]);
  expect(team.try((tx) => restartService(tx, WEB))).toEqual([]);
  expect(team.update(image('old.test/app:2'))).toEqual(['registries']);
  expect(team.update(image('new.test/app:2'))).toEqual([]);
  expect(team.scale(6)).toEqual(['memoryBytes', 'tasks']);
  expect(team.scale(3)).toEqual([]);
});

test('a rollback cannot take back quota that a successful change has released', () => {
  const team = new Team({ tasks: 5 });
  team.create(replicated(5));
  team.scale(1);
  team.create(replicated(4), 'team--other');
  const rollBack = (tx: WriteTx): unknown => rollbackService(tx, { ...WEB, to: 'previous' });
  expect(team.try(rollBack)).toEqual(['tasks']);
  const spec = team.web.previousSpec!;
  expect(team.try((tx) => updateService(tx, { ...WEB, spec, origin: 'rollback' }))).toEqual(['tasks']);
  const admitted = (tx: WriteTx): void => {
    rollBack(tx);
    admit(tx);
  };
  expect(() => team.run(admitted)).toThrow(/rollback .* raise the quota/s);
});

test('an unfinished release keeps its quota reserved, and can roll back to what the quota now forbids', () => {
  const team = new Team({ tasks: 5 });
  const old = `old.test/app@${DIGEST}`;
  team.create({ ...replicated(5), ...image(old) });
  team.update({ ...replicated(1), ...image('new.test/app') });
  expect(team.create({}, 'team--other')).toEqual(['tasks']);
  team.setQuota({ tasks: 1, registries: ['new.test'] });
  expect(team.try((tx) => rollbackService(tx, WEB))).toEqual([]);

  team.update({ ...replicated(1), ...image('new.test/app') });
  const updateStatus = { state: 'completed', startedAtMs: 1, message: '' } as const;
  team.run((tx) => tx.patch('service', team.web.id, { updateStatus }));
  expect(team.try((tx) => rollbackService(tx, WEB))).toEqual(['registries', 'tasks']);
  expect(team.update(image(old))).toEqual(['registries']);
});

test('a stack keeps the quota of its last good revision until the next one is good', () => {
  const team = new Team({ tasks: 4 });
  const deploy = (replicas: Record<string, number>, toRevision?: number, isReset = false): string[] => {
    const services = Object.entries(replicas).map(([name, count]) =>
      aSpec(`team--s_${name}`, { ...replicated(count), labels: { [STACK_LABEL]: 'team--s' } }),
    );
    const input = { name: 'team--s', networks: [], secrets: [], configs: [], deployedBy: 'ada', prune: true };
    return team.try((tx) => deployStack(tx, { ...input, services, toRevision, isReset }, team));
  };
  const prove = (): void =>
    team.run((tx) => {
      const stack = tx.byName('stack', 'team--s')!;
      const history = stack.releases.history.map((release) => ({ ...release, state: 'good' as const }));
      const releases = settledReleases(tx, { ...stack, releases: { ...stack.releases, history } });
      tx.patch('stack', stack.id, { releases });
    });
  deploy({ a: 3, b: 1 });
  prove();
  expect(deploy({ a: 1, b: 3 })).toEqual(['tasks']);
  expect(deploy({ a: 1 })).toEqual([]);
  expect(team.create({})).toEqual(['tasks']);
  team.setQuota({ tasks: 3, registries: [] });
  expect(deploy({ a: 3, b: 1 }, 1, true)).toEqual(['registries']);
  expect(deploy({ a: 3, b: 1 }, 1)).toEqual([]);

  team.setQuota({ tasks: 3 });
  deploy({ a: 1 });
  prove();
  expect(team.create(replicated(2))).toEqual([]);
  expect(deploy({ a: 3, b: 1 }, 1)).toEqual(['tasks']);
});

test('of two concurrent changes, the second is not applied', () => {
  const team = new Team({ tasks: 1 });
  const entries = ['team--a', 'team--b'].map((name) =>
    toEntry(
      team.store.plan((tx) => {
        createService(tx, aSpec(name), team);
        admit(tx);
      }, team),
      team,
    ),
  );
  const errors = entries.map((entry) => team.store.apply(entry, team.store.logIndex + 1).error?.code);
  expect(errors).toEqual([undefined, 'version_conflict']);
});

test('a sidecar counts with the replicas of its target', () => {
  const team = new Team({ tasks: 5 });
  team.create(replicated(2));
  const task = { container: { image: 'a' }, networks: [{ target: sidecarNetwork(WEB.service) }] };
  expect([team.create({ task }, 'team--proxy'), team.scale(3)]).toEqual([[], ['tasks']]);
});

test('a stopped stack releases its tasks, and must fit completely to start', () => {
  const team = new Team({ tasks: 101 });
  for (let index = 0; index < 101; index += 1) {
    team.run((tx) =>
      createService(tx, aSpec(`team--s_${String(index)}`, { labels: { [STACK_LABEL]: 'team--s' } }), team),
    );
  }
  [1, 2].forEach(() => team.run((tx) => stopStack(tx, 'team--s', 'ada')));
  expect([team.create({}), team.try((tx) => startStack(tx, 'team--s'))]).toEqual([[], ['tasks']]);
});

test('a one-off task counts until it ends', () => {
  const team = new Team({ tasks: 2 });
  team.create({});
  const oneOff = { serviceId: team.web.id, actor: { name: 'ada', from: '', via: 'api' } } as const;
  const run = (id: string): string[] =>
    team.try((tx) => {
      const task = newTask(team.web, { slot: 1, desiredState: 'running' }, { id, nowMs: 1 });
      tx.create('task', { ...task, serviceId: id, oneOff });
    });
  expect([run('first'), run('second'), team.scale(2)]).toEqual([[], ['tasks'], ['tasks']]);
  team.run((tx) => tx.setTaskStatus('first', { state: 'complete', atMs: 2, message: '' }));
  expect(run('second')).toEqual([]);
});

test('a restore reserves what its stack will need', () => {
  const team = new Team({ tasks: 3 });
  const restore = (replicas: number): string[] =>
    team.try((tx) => {
      const services = [{ spec: aSpec('team--s_db', replicated(replicas)), isOneShot: false }];
      tx.create('stackRestore', {
        ...{ id: 'r', stack: 'team--s', sourceStack: 'team--s', backup: 'b', bindings: [], start: true },
        actor: { name: 'ada', from: '', via: 'api' },
        phase: 'copying',
        definition: { services, networks: [], secrets: [], configs: [] },
      });
    });
  expect([restore(4), restore(3), team.create({})]).toEqual([['tasks'], [], ['tasks']]);
});

test('default limits apply to new containers, but not to a restart or a scale', () => {
  const team = new Team();
  team.create({});
  team.setQuota({ defaultLimits: { memoryBytes: 8 * MIB } });
  team.try((tx) => restartService(tx, WEB));
  team.scale(2);
  expect(team.web.spec.task.resources).toBeUndefined();
  team.update(withImage(team.web.spec, 'sample:2'));
  expect(team.web.spec.task.resources).toEqual({ limits: { memoryBytes: 8 * MIB } });
});

test.each([
  [`app@${DIGEST}`, { signedBy: 'key' }, []],
  [`app@${DIGEST}`, { signedBy: 'removed key' }, ['signingKeys']],
  [`app@${DIGEST}`, {}, ['signingKeys']],
  ['app:1', { signedBy: 'key' }, ['signingKeys']],
  [`app@${DIGEST}`, { isLocal: true }, ['signingKeys']],
])('with a signing key, %s with %j violates %j', (name, facts, rules) => {
  const team = new Team({ signingKeys: ['key'] });
  const create = (tx: WriteTx): void => {
    admissionNotes(tx).images.set(name, facts);
    createService(tx, aSpec(WEB.service, image(name)), team);
  };
  expect(team.try(create)).toEqual(rules);
});

test('a tag of an earlier revision is a new image, because it may have moved', () => {
  const team = new Team();
  team.create(image('app:1'));
  team.update(image(`app:1@${DIGEST}`));
  team.run((tx) => tx.patch('service', team.web.id, { updateStatus: undefined }));
  team.setQuota({ signingKeys: ['key'] });
  expect(team.update(image('app:1'))).toEqual(['signingKeys']);
});
