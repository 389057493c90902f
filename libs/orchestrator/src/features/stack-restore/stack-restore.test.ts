import {
  DATA_DIRECTORIES_LABEL,
  STACK_LABEL,
  isTransferActive,
  type Mount,
  type ServiceSpec,
} from '@skep/model';
import { Store, type ReadTx } from '@skep/store';
import { expect, test } from 'vitest';

import { restoreOf } from '../../core/commands/restore-hold.ts';
import { isGitSyncPaused } from '../../core/commands/stack-hold.ts';
import { enterPhase, nextTransferStep } from '../../storage/transfers/transfer-steps.ts';
import { VolumeCluster, mount, withMounts } from '../../testing/volume-cluster.ts';
import { createNetwork } from '../networks/network.ts';
import { stackRollbackTarget } from '../releases/stack-releases.ts';
import { rotatePayload } from '../rotation/rotate-payload.ts';
import { createService, rollbackService } from '../services/service.ts';
import { unquarantineStack } from '../stacks/stack-quarantine.ts';
import { startStack } from '../stacks/stack-stop.ts';
import { deployStack, removeStack } from '../stacks/stack.ts';
import { newestStackBackup, type StackVolumeCopy } from './choose-backup.ts';
import { checkTaskOf, drillGroups } from './plan-drill.ts';
import { advanceRestore, cancelStackRestore } from './restore-steps.ts';
import { StackCopy } from './stack-copy.ts';
import { startStackRestore, type StackRestoreRequest } from './start-restore.ts';

const labels = { [STACK_LABEL]: 'shop' };
const actor = { name: 'user:ada', from: '', via: 'cli' } as const;
const NEXT = { copy: 'stopping', sync: 'switching', commit: 'completed' } as const;
const bind = (source: string, readOnly = false): Mount => mount(source, { type: 'bind', readOnly });

/** A stack with data on two nodes, backed up at version 1 and running version 2. */
class Shop extends VolumeCluster {
  readonly saved: ReadTx;
  readonly copies: StackVolumeCopy[] = [
    ['a', 'shop_data'],
    ['a', 'wal-1'],
    ['b', 'shop_files'],
  ].map(([node = '', name = '']) => ({
    backup: 'b2',
    node,
    name,
    stack: 'shop',
    dataId: name,
    clock: { w: 2 },
  }));

  constructor() {
    super();
    this.release(1);
    for (const [node, copies] of Map.groupBy(this.copies, (copy) => copy.node)) {
      this.report(
        node,
        Object.fromEntries(
          copies.map(({ name }) => [name, { lineage: { dataId: name, clock: { w: 3 }, epoch: 0 } }]),
        ),
      );
    }
    const store = new Store();
    store.restore(this.store.snapshot());
    this.saved = store.view();
    this.release(2);
  }

  override settle(): void {
    // The nodes record the marks.
    this.run((tx) => tx.list('volume').map(({ id }) => tx.patch('volume', id, { pendingMark: undefined })));
    super.settle(5);
  }

  release(version: number): void {
    const secrets = [
      { secretId: '', secretName: 'shop_pw', file: { name: 'pw', uid: '0', gid: '0', mode: 0o400 } },
    ];
    const services = [
      withMounts('shop_db', [mount('shop_data'), mount('wal-{{.Task.Slot}}'), bind('/srv/log')], { labels }, [
        'node.id == a',
      ]),
      withMounts('shop_web', [mount('shop_files')], { labels }, ['node.id == b']),
      withMounts(`shop_worker${String(version)}`, [], { labels }),
    ].map((spec) => ({
      ...spec,
      task: { ...spec.task, container: { ...spec.task.container, image: `app:${String(version)}`, secrets } },
    }));
    const secret = { spec: { name: 'shop_pw', labels }, data: Uint8Array.of(version) };
    this.change((tx) =>
      deployStack(
        tx,
        {
          name: 'shop',
          services,
          secrets: [secret],
          configs: [],
          networks: [],
          prune: true,
          deployedBy: 'ada',
        },
        this,
      ),
    );
  }

  start(changes: Partial<StackRestoreRequest> = {}) {
    const { saved, copies } = this;
    return this.run((tx) =>
      startStackRestore(
        tx,
        { stack: 'shop', backup: 'b2', saved, copies, actor, isSelected: false, replace: true, ...changes },
        this,
      ),
    );
  }

  /** Runs the controllers. `failAt` is the work that fails on node b. Returns the tasks that ran during a commit. */
  runControllers(failAt?: keyof typeof NEXT): string[] {
    const seen: string[] = [];
    for (let round = 0; round < 10; round += 1) {
      for (const { id } of this.view.list('volumeTransfer')) {
        this.run((tx) => {
          const transfer = tx.get('volumeTransfer', id)!;
          const step = isTransferActive(transfer)
            ? nextTransferStep(tx, transfer)
            : ({ kind: 'wait' } as const);
          seen.push(...(step.kind === 'commit' ? this.running() : []));
          if (step.kind === failAt && transfer.toNodeId === 'b') {
            enterPhase(tx, transfer, 'failed', 'disk full');
          } else if (step.kind !== 'wait') {
            enterPhase(tx, transfer, step.kind === 'enter' ? step.phase : NEXT[step.kind]);
          }
        });
      }
      this.change((tx) => tx.list('stackRestore').map((restore) => advanceRestore(tx, restore, this)));
    }
    return seen;
  }

  running(): string[] {
    return this.view
      .list('task')
      .filter(({ status }) => status.state === 'running')
      .map(({ serviceName, spec }) => `${serviceName} ${spec.container.image}`)
      .sort();
  }
}

const VERSION_1 = ['shop_db app:1', 'shop_web app:1', 'shop_worker1 app:1'];

test('a service with automatic failover is restored as at-most-once when the cluster has too few managers', () => {
  const shop = new Shop();
  const store = new Store();
  const { id, spec } = shop.saved.byName('service', 'shop_db')!;
  const leased = { ...spec, labels: { ...spec.labels, 'skep.failover': 'automatic' } };
  shop.run((tx) => tx.patch('service', id, { spec: leased, lastGood: undefined, updateStatus: undefined }));
  store.restore(shop.store.snapshot());
  shop.run((tx) => tx.patch('service', id, { spec }));

  expect(shop.start({ saved: store.view() }).omitted).toContainEqual({
    kind: 'label',
    name: 'skep.failover of shop_db',
    reason: expect.stringContaining('requires 3 managers') as string,
  });
  shop.runControllers();
  expect(restoreOf(shop.view, 'shop')?.phase).toBe('completed');
  expect(shop.view.byName('service', 'shop_db')?.spec.labels).toEqual({
    ...labels,
    'skep.at-most-once': 'true',
  });
});

test('replaces the data while no task runs, and starts the saved revision without a rollback target', () => {
  const shop = new Shop();
  expect(() => shop.start({ replace: false })).toThrow('stack shop exists');
  expect(shop.start().omitted).toMatchObject([{ name: '/srv/log of shop_db' }]);
  expect(() => shop.start()).toThrow('is being restored');
  expect(shop.runControllers()).toEqual([]);
  expect(shop.running()).toEqual(VERSION_1);
  expect([...shop.view.byName('secret', 'shop_pw')!.data]).toEqual([1]);
  expect(restoreOf(shop.view, 'shop')).not.toHaveProperty('definition');
  expect(stackRollbackTarget(shop.view.byName('stack', 'shop')!)).toBeUndefined();
  expect(() => shop.run((tx) => rollbackService(tx, { service: 'shop_db' }))).toThrow('previous spec');
  expect(isGitSyncPaused(shop.view, 'shop')).toBe(true);
  shop.release(3);
  expect(isGitSyncPaused(shop.view, 'shop')).toBe(false);
});

test.each([
  ['a removed service from an old backup', 'shop_worker1', undefined, undefined, undefined],
  ['a removed service from a new backup', 'shop_worker1', true, undefined, true],
  ['an old service from an old backup', 'shop_db', undefined, undefined, undefined],
  ['an old service from a new backup', 'shop_db', true, undefined, true],
  ['a deployed service from an old backup', 'shop_db', undefined, true, true],
] as const)('the safe defaults after the restore of %s', (_title, name, saved, current, expected) => {
  const shop = new Shop();
  shop.configure({ startFirst: false });
  const record = (hasSafeDefaults: true | undefined): unknown =>
    shop.run((tx) => tx.list('service').map(({ id }) => tx.patch('service', id, { hasSafeDefaults })));
  shop.release(1);
  record(saved);
  const store = new Store();
  store.restore(shop.store.snapshot());
  shop.release(2);
  record(current);
  expect(shop.view.byName('service', 'shop_worker1')).toBeUndefined();

  shop.start({ saved: store.view() });
  shop.runControllers();
  expect(shop.running()).toEqual(VERSION_1);
  expect(shop.view.byName('service', name)?.hasSafeDefaults).toBe(expected);
});

test('a restore undoes the rotation of a secret, because the saved data has the old password', () => {
  const shop = new Shop();
  shop.release(1);
  shop.run((tx) =>
    rotatePayload(tx, 'secret', { ref: 'shop_pw', data: Uint8Array.of(9), services: [] }, shop),
  );
  shop.start();
  shop.runControllers();
  expect([...shop.view.byName('secret', 'shop_pw')!.data]).toEqual([1]);
});

test('a copy stays in quarantine through deploys, until a user lifts it', () => {
  const shop = new Shop();
  expect(shop.start({ as: 'copy' }).warnings.join()).toContain('swarm stack unquarantine copy');
  shop.runControllers();
  const quarantined = (): string[] =>
    shop.view
      .list('service')
      .flatMap(({ spec, isQuarantined }) => (isQuarantined === true ? spec.name : []))
      .sort();
  expect(quarantined()).toEqual(['copy_db', 'copy_web', 'copy_worker1']);

  const deploy = (target = 'none'): unknown => {
    const job: ServiceSpec = {
      name: 'copy_mail',
      labels: { [STACK_LABEL]: 'copy', 'skep.schedule': '* * * * *' },
      task: { container: { image: 'app' }, networks: [{ target }] },
      mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 },
    };
    const input = {
      name: 'copy',
      services: [job],
      secrets: [],
      configs: [],
      networks: [],
      deployedBy: 'ada',
    };
    return shop.run((tx) => deployStack(tx, { ...input, isReset: true }, shop));
  };
  const nextTickMs = () => shop.view.byName('service', 'copy_mail')?.schedule?.nextTickMs;
  shop.run((tx) => createNetwork(tx, { name: 'shared', driver: 'overlay' }, shop));
  expect(() => deploy('shared')).toThrow('cannot connect copy_mail to the network shared');
  expect(() => deploy('host')).toThrow('cannot connect copy_mail to the network host');
  deploy();
  expect(quarantined()).toContain('copy_mail');
  expect([nextTickMs(), isGitSyncPaused(shop.view, 'copy')]).toEqual([undefined, true]);

  shop.run((tx) => unquarantineStack(tx, 'copy'));
  expect(quarantined()).toEqual([]);
  expect([nextTickMs(), isGitSyncPaused(shop.view, 'copy')]).toEqual([expect.any(Number), false]);
  deploy('shared');
});

test.each(['failed', 'cancelled'])('a restore that has %s while staging stops no task', (phase) => {
  const shop = new Shop();
  const tasks = shop.view.list('task');
  shop.start();
  if (phase === 'cancelled') {
    shop.run((tx) => cancelStackRestore(tx, 'shop', false));
  }
  shop.runControllers('copy');
  expect(shop.view.list('task')).toEqual(tasks);
  expect(restoreOf(shop.view, 'shop')?.phase).toBe(phase);
});

test.each(['completes', 'is abandoned'])('a partly restored stack is held until a restore %s', (end) => {
  const shop = new Shop();
  shop.start();
  shop.runControllers('commit');
  shop.start();
  shop.runControllers('copy');
  shop.change((tx) => createService(tx, withMounts('shop_late', [], { labels }), shop));
  expect(shop.running()).toEqual([]);
  expect(() => shop.run((tx) => startStack(tx, 'shop'))).toThrow('partly restored');
  if (end === 'completes') {
    shop.start();
    shop.runControllers();
  } else {
    shop.change((tx) => [cancelStackRestore(tx, 'shop', true), startStack(tx, 'shop')]);
  }
  expect(shop.running()).toContain(end === 'completes' ? 'shop_web app:1' : 'shop_web app:2');
});

test.each([false, true])('restores the data of a lost node elsewhere (stack removed: %s)', (isRemoved) => {
  const shop = new Shop();
  shop.change((tx) => isRemoved && removeStack(tx, 'shop'));
  shop.setNode('a', 'down');
  const { volumes } = shop.start();
  shop.runControllers();
  expect(shop.running()).toEqual(VERSION_1);
  expect(shop.nodesOf('shop_db')).toEqual([volumes[0]?.nodeId]);
});

test('never selects an older or incomplete backup silently', () => {
  const shop = new Shop();
  const inBackup = (backup: string, clock: Record<string, number>) =>
    shop.copies.map((copy) => ({ ...copy, backup, clock }));
  expect(newestStackBackup(shop.view, 'shop', [...shop.copies, ...inBackup('b3', { w: 1 })])).toBe('b2');
  expect(() => shop.start({ copies: [...shop.copies, ...inBackup('b1', { x: 1 })] })).toThrow(
    'b1 has writes to',
  );
  const copies = [
    ...inBackup('b1', { w: 1 }),
    ...shop.copies.map((copy) => ({ ...copy, isDamaged: copy.node === 'b' })),
  ];
  expect(() => shop.start({ copies })).toThrow(/no intact copy of shop_files.*--from b1/);
  expect(shop.start({ copies, allowMissing: true }).omitted[0]?.name).toBe('shop_files');
});

test('a restore fails if a volume that the backup lacks gets its first data in the meantime', () => {
  const shop = new Shop();
  const store = new Store();
  shop.run((tx) => tx.remove('volume', 'b/shop_files'));
  store.restore(shop.store.snapshot());
  const request = { saved: store.view(), copies: shop.copies.filter(({ node }) => node === 'a') };
  shop.start(request);
  shop.report('b', { shop_files: {} });
  const running = shop.running();
  shop.runControllers();
  expect(restoreOf(shop.view, 'shop')?.error).toMatch(/shop_files.*--allow-missing; no data was changed/);
  expect(shop.running()).toEqual(running);
  shop.start({ ...request, allowMissing: true });
  shop.runControllers();
  expect(restoreOf(shop.view, 'shop')?.phase).toBe('completed');
});

test.each([1, 2])('a backup during an update restores revision %i if that wrote the data', (revision) => {
  const shop = new Shop();
  const { spec, specVersion } = shop.saved.byName('service', 'shop_db')!;
  // The state file is written before the first task of the update runs.
  shop.run((tx) => {
    const { id } = tx.byName('service', 'shop_db')!;
    tx.patch('service', id, { lastGood: { spec, specVersion } });
    tx.tasksByService(id).forEach((task) => tx.remove('task', task.id));
    const history = [{ revision: 2, state: 'candidate', specVersion, isUnproven: true } as const];
    tx.patch('stack', tx.byName('stack', 'shop')!.id, { releases: { history, good: [] } });
  });
  const { restore } = shop.start({
    saved: shop.view,
    copies: shop.copies.map((copy) => ({ ...copy, revision })),
  });
  const db = restore.definition.services.find((each) => each.spec.name === 'shop_db');
  expect(db?.spec.task.container.image).toBe(`app:${String(revision)}`);
});

test('a copy runs next to the original', () => {
  const shop = new Shop();
  const tasks = shop.view.list('task');
  expect(() => shop.start({ as: 'SHOP' })).toThrow('choose another name');
  expect(() => shop.start({ as: 'x'.repeat(60) })).toThrow('too long');
  shop.deploy(withMounts('other', [mount('taken_data')]));
  expect(() => shop.start({ as: 'taken' })).toThrow('belongs to other');
  const { volumes } = shop.start({ as: 'old', replace: false });
  expect(volumes.map(({ name }) => name).sort()).toEqual(['old-wal-1', 'old_data', 'old_files']);
  shop.runControllers();
  expect(shop.running()).toContain('old_db app:1');
  expect(shop.view.list('task')).toEqual(expect.arrayContaining(tasks));
});

test('a copy shares no storage, port, domain or network', () => {
  const nfs = mount('media', { volume: { driver: { name: 'local', options: { type: 'nfs' } } } });
  const mounts = [
    nfs,
    bind('/srv/data/db'),
    bind('/srv', true),
    bind('/log'),
    bind('/run/docker.sock', true),
    bind('/etc/ssl', true),
  ];
  const spec: ServiceSpec = {
    ...withMounts('shop_web', []),
    labels: {
      ...labels,
      'skep.domain': 'shop.example.com',
      [DATA_DIRECTORIES_LABEL]: '/srv/data',
      'skep.data-sources': './data=/srv/data',
    },
    endpoint: { ports: [{ protocol: 'tcp', targetPort: 80, publishedPort: 80, publishMode: 'ingress' }] },
    task: {
      container: { image: 'app', mounts, hostAccess: { privileged: true } },
      networks: [{ target: 'proxy', aliases: ['web'] }],
    },
  };
  const source = {
    services: [{ spec, isOneShot: false }],
    networks: [{ name: 'proxy' }],
    secrets: [],
    configs: [],
  };
  const { definition, omitted } = new StackCopy(source, 'shop', 'old');
  const copy = definition.services[0]!.spec;
  expect(copy.task.container.mounts?.map((each) => each.source)).toEqual([
    'old-media',
    '/srv/data.skep-old/db',
    '/etc/ssl',
  ]);
  expect(copy.labels).toEqual({
    [STACK_LABEL]: 'old',
    [DATA_DIRECTORIES_LABEL]: '/srv/data.skep-old',
    'skep.data-sources': './data=/srv/data.skep-old',
  });
  expect(copy.task.networks).toEqual([{ target: 'old-proxy', aliases: ['web', 'shop_web'] }]);
  expect(JSON.stringify(copy)).not.toMatch(/nfs|privileged|publishedPort/);
  expect(omitted.map(({ kind }) => kind).join(' ')).toBe('port host-access mount mount mount label network');
});

test('a drill checks the volumes of a task together, with the saved image and no live data', () => {
  const shop = new Shop();
  const groups = drillGroups(shop.saved, shop.copies);
  expect(groups.map(({ copies }) => copies.map(({ name }) => name))).toEqual([
    ['shop_data', 'wal-1'],
    ['shop_files'],
  ]);
  const scratch = new Map([['shop_data', 's0']]);
  const task = () => checkTaskOf(shop.view, shop.saved, groups[0]!.slots[0]!, scratch);
  expect(task).toThrow('no intact copy of wal-1');
  scratch.set('wal-1', 's1');
  expect(task()).toMatchObject({
    networks: [{ target: 'none' }],
    container: { image: 'app:1', mounts: [{ source: 's0' }, { source: 's1' }] },
  });
});
