import {
  DATA_DIRECTORIES_LABEL,
  STACK_LABEL,
  START_AFTER_LABEL,
  isTransferActive,
  volumeOptionsDigest,
  type Mount,
  type NetworkSpec,
  type ServiceSpec,
} from '@skep/model';
import type { WriteTx } from '@skep/store';
import { expect, test } from 'vitest';

import { setShare } from '../../admin/projects/project-access.ts';
import { createProject } from '../../admin/projects/projects.ts';
import { moveOf } from '../../core/commands/find-move.ts';
import { neededVolumeNames } from '../../storage/bindings/needed-volumes.ts';
import { enterPhase, nextTransferStep } from '../../storage/transfers/transfer-steps.ts';
import { VolumeCluster, mount, withMounts } from '../../testing/volume-cluster.ts';
import { setBackupPlan, setStackBackupPlan } from '../backups/backup.ts';
import { credentialsFor, setServiceCredentials } from '../images/credentials.ts';
import { createNetwork } from '../networks/network.ts';
import { createPayload } from '../payloads/payload.ts';
import { rotatePayload } from '../rotation/rotate-payload.ts';
import { createService, restartService, scaleService } from '../services/service.ts';
import { startStack, stopStack } from '../stacks/stack-stop.ts';
import { deployStack, objectsOfStack } from '../stacks/stack.ts';
import { moveVolume } from '../volumes/volume-transfer.ts';
import { applyMove } from './apply-move.ts';
import { abortMove, advanceMove, cancelStackMove, startStackMove } from './move-steps.ts';
import { moveWarnings } from './move-warnings.ts';

const labels = { [STACK_LABEL]: 'shop' };
const actor = { name: 'user:ada', from: '', via: 'cli' } as const;
const NEXT = { copy: 'stopping', sync: 'switching', commit: 'completed' } as const;
const DIGEST = `sha256:${'a'.repeat(64)}`;
const lineage = (dataId: string) => ({ lineage: { dataId, clock: { w: 1 }, epoch: 0 } });
const secretRef = (secretName: string) => ({
  secretId: '',
  secretName,
  file: { name: secretName, uid: '0', gid: '0', mode: 0o400 },
});

function withContainer(spec: ServiceSpec, container: object, task: object = {}): ServiceSpec {
  return { ...spec, task: { ...spec.task, ...task, container: { ...spec.task.container, ...container } } };
}

/** The stack `shop` of the default project, with data on two nodes, and the empty projects `red` and `blue`. */
class Shop extends VolumeCluster {
  constructor(extra: readonly ServiceSpec[] = [], prepare: (tx: WriteTx, shop: Shop) => unknown = () => 0) {
    super();
    const network: NetworkSpec = {
      name: 'shop_net',
      labels,
      ipam: { configs: [{ subnet: '172.30.0.0/24' }] },
    };
    const services = [
      withContainer(
        withMounts('shop_db', [mount('shop_data'), mount('wal-{{.Task.Slot}}')], { labels }, [
          'node.id == a',
        ]),
        { secrets: [secretRef('shop_pw')] },
        { networks: [{ target: 'shop_net' }] },
      ),
      withMounts(
        'shop_web',
        [mount('shop_files'), mount('/srv/up', { type: 'bind' })],
        { labels: { ...labels, [START_AFTER_LABEL]: 'shop_db', [DATA_DIRECTORIES_LABEL]: '/srv/up' } },
        ['node.id == b'],
      ),
      ...extra,
    ];
    const secrets = ['shop_pw', 'shop_unused'].map((name) => ({
      spec: { name, labels },
      data: Uint8Array.of(1),
    }));
    this.run((tx) => [...['red', 'blue'].map((name) => createProject(tx, { name })), prepare(tx, this)]);
    this.report('b', { '/srv/up': lineage('up') });
    this.change((tx) =>
      deployStack(
        tx,
        { name: 'shop', services, secrets, configs: [], networks: [network], deployedBy: 'ada' },
        this,
      ),
    );
    this.report('a', { shop_data: lineage('data'), 'wal-1': lineage('wal') });
    this.report('b', { shop_files: lineage('files'), '/srv/up': lineage('up') });
  }

  protected override applyMarks(): void {
    // The tests report them.
  }

  override settle(): void {
    // The nodes record the marks, and report the new copies.
    this.run((tx) =>
      tx.list('volume').map(({ id, observed, stale }) =>
        tx.patch('volume', id, {
          pendingMark: undefined,
          expectedDataId: undefined,
          observed: observed ?? (stale && { storage: 'local', copyId: id, hasData: true }),
        }),
      ),
    );
    super.settle(5);
  }

  start(project = 'red', stack = 'shop') {
    return this.run((tx) => startStackMove(tx, { stack, project, actor }, this));
  }

  /** Runs the controllers until `until` holds. `failAt` is the work that fails on node b. */
  runControllers({
    failAt,
    until = () => false,
  }: { failAt?: keyof typeof NEXT; until?: () => boolean } = {}): void {
    for (let round = 0; round < 15 && !until(); round += 1) {
      for (const transfer of this.view.list('volumeTransfer').filter(isTransferActive)) {
        this.run((tx) => {
          const step = nextTransferStep(tx, transfer);
          if (step.kind === 'sync' || step.kind === 'commit') {
            expect(this.running()).toEqual([]);
          }
          if (step.kind === failAt && transfer.toNodeId === 'b') {
            enterPhase(tx, transfer, 'failed', 'disk full');
          } else if (step.kind !== 'wait') {
            enterPhase(
              tx,
              transfer,
              step.kind === 'enter' ? step.phase : NEXT[step.kind],
              step.kind === 'enter' ? step.error : undefined,
            );
          }
        });
      }
      for (const move of this.view.list('stackMove')) {
        try {
          this.change((tx) => advanceMove(tx, move, this));
        } catch (error) {
          this.change((tx) => abortMove(tx, move, (error as Error).message));
        }
      }
    }
  }

  running(): string[] {
    return this.view
      .list('task')
      .filter(({ status }) => status.state === 'running')
      .map(({ serviceName, nodeId }) => `${serviceName} ${String(nodeId)}`)
      .sort();
  }

  copies(): string[] {
    return this.view
      .list('volume')
      .map(({ id, stale, users = [] }) =>
        [id, stale?.reason ?? users.map(({ service }) => service)].flat().join(' '),
      )
      .sort();
  }

  names(stack: string): string[] {
    return Object.values(objectsOfStack(this.view, stack)).flatMap((all) =>
      all.map(({ spec }) => spec.name).sort(),
    );
  }
}

const UNMOVED = ['shop_db a', 'shop_web b'];

test('moves services, data, secrets and networks, and keeps the old copies as stale', () => {
  const shop = new Shop();
  const network = shop.view.byName('network', 'shop_net')!;
  shop.start();
  expect(() => shop.start()).toThrow('is being moved');
  expect(() => shop.run((tx) => moveVolume(tx, { volume: 'shop_data', to: 'c' }, shop))).toThrow(
    'is being moved',
  );
  shop.runControllers();
  expect(moveOf(shop.view, 'shop')).toMatchObject({ phase: 'completed' });
  expect(shop.running()).toEqual(['red--shop_db a', 'red--shop_web b']);
  expect(shop.copies()).toEqual([
    'a/red--shop_data red--shop_db',
    'a/red--wal-1 red--shop_db',
    'a/shop_data moved',
    'a/wal-1 moved',
    'b//srv/up red--shop_web',
    'b/red--shop_files red--shop_web',
    'b/shop_files moved',
  ]);
  expect(shop.names('shop')).toEqual([]);
  expect(shop.view.byName('stack', 'shop')).toBeUndefined();
  expect(shop.names('red--shop')).toEqual([
    'red--shop_db',
    'red--shop_web',
    'red--shop_net',
    'red--shop_pw',
    'red--shop_unused',
  ]);
  expect(shop.view.byName('network', 'red--shop_net')?.id).toBe(network.id);
  expect(shop.view.byName('service', 'red--shop_web')?.spec.labels?.[START_AFTER_LABEL]).toContain(
    'red--shop_db',
  );
});

test('a move leaves the deferred defaults to the next deploy', () => {
  const shop = new Shop();
  const { id } = shop.view.byName('service', 'shop_db')!;
  shop.run((tx) => tx.patch('service', id, { hasSafeDefaults: undefined }));
  shop.start();
  shop.runControllers();
  expect(shop.view.byName('service', 'red--shop_db')).not.toHaveProperty('hasSafeDefaults');
  expect(shop.view.byName('service', 'red--shop_web')?.hasSafeDefaults).toBe(true);
});

test('a moved secret keeps the record of its rotation', () => {
  const shop = new Shop();
  shop.run((tx) =>
    rotatePayload(tx, 'secret', { ref: 'shop_unused', data: Uint8Array.of(2), services: [] }, shop),
  );
  shop.start();
  shop.runControllers();
  expect(shop.view.byName('secret', 'red--shop_unused')).toHaveProperty('declaredDigest');
});

test('a deploy under the old name does not start on the outdated data', () => {
  const shop = new Shop();
  shop.start();
  shop.runControllers();
  shop.deploy(withMounts('shop_db', [mount('shop_data')]));
  expect(shop.reasonOf('shop_db')?.code).toMatch(/stale/i);
});

test.each(['copy', 'sync', 'commit'] as const)(
  'a failed %s leaves the stack running, and a second move succeeds',
  (failAt) => {
    const shop = new Shop();
    shop.start();
    shop.runControllers({ failAt });
    expect(moveOf(shop.view, 'shop')).toMatchObject({
      phase: 'failed',
      error: expect.stringContaining('disk full'),
    });
    expect(shop.running()).toEqual(UNMOVED);
    expect(shop.copies().filter((copy) => copy.includes('red') && !copy.endsWith('incomplete'))).toEqual([]);
    shop.start();
    shop.runControllers();
    expect(shop.running()).toEqual(['red--shop_db a', 'red--shop_web b']);
  },
);

test('a cancellation at the last moment removes the secrets from the other project', () => {
  const shop = new Shop();
  shop.start();
  shop.runControllers({ until: () => shop.names('red--shop').length > 0 });
  expect(() => shop.run((tx) => startStack(tx, 'shop'))).toThrow('is being moved');
  shop.run((tx) => cancelStackMove(tx, 'shop'));
  shop.runControllers();
  expect(shop.names('red--shop')).toEqual([]);
  expect(shop.running()).toEqual(UNMOVED);
  expect(() => shop.run((tx) => cancelStackMove(tx, 'shop'))).toThrow('has already ended');
});

test('a new copy is protected from prunes, and the move fails if it disappears anyway', () => {
  const shop = new Shop();
  shop.start();
  shop.runControllers({ until: () => shop.names('red--shop').length > 0 });
  expect(neededVolumeNames(shop.view, 'a')).toContain('red--shop_data');
  shop.run((tx) => tx.remove('volume', 'a/red--shop_data'));
  shop.runControllers();
  expect(moveOf(shop.view, 'shop')?.error).toContain('no longer available');
  expect(shop.running()).toEqual(UNMOVED);
});

test('the loss of a node after the stop ends the move, and the other services start again', () => {
  const shop = new Shop();
  shop.start();
  shop.runControllers({ until: () => moveOf(shop.view, 'shop')?.phase === 'switching' });
  shop.setNode('b', 'down');
  shop.runControllers();
  expect(moveOf(shop.view, 'shop')).toMatchObject({
    phase: 'failed',
    error: expect.stringContaining('down'),
  });
  expect(shop.running()).toEqual(['shop_db a']);
});

test('only the confirmed stack moves, but it can be scaled meanwhile', () => {
  const scaled = new Shop([withMounts('shop_worker', [], { labels })]);
  scaled.start();
  scaled.change((tx) => scaleService(tx, { service: 'shop_worker', replicas: 2 }));
  scaled.runControllers();
  expect(scaled.nodesOf('red--shop_worker')).toHaveLength(2);
  const changed = new Shop();
  changed.start();
  changed.change((tx) =>
    createService(tx, withMounts('shop_spy', [], { labels }, ['node.id == c']), changed),
  );
  changed.runControllers();
  expect(moveOf(changed.view, 'shop')?.error).toContain('has changed');
  expect(changed.running()).toEqual(['shop_db a', 'shop_spy c', 'shop_web b']);
});

test('a stopped stack stays stopped, and keeps its credentials, its backup schedule and its alerts', () => {
  const shop = new Shop();
  const timing = { type: 'interval', everyMs: 300_000 } as const;
  const channel = { name: 'team', stacks: ['shop', 'blog'] };
  shop.change((tx) => {
    setServiceCredentials(tx, tx.byName('service', 'shop_db')!, { username: 'ci', password: 'secret' }, shop);
    setBackupPlan(
      tx,
      { place: { type: 'folder', path: '/b' }, timing, keep: { last: 1 }, passphrase: 'a long passphrase' },
      shop,
    );
    setStackBackupPlan(tx, 'shop', { timing, keep: { last: 3 } });
    tx.patch('cluster', 'cluster', { notificationChannels: [channel as never] });
    stopStack(tx, 'shop', 'ada');
  });
  shop.start();
  shop.runControllers();
  expect(shop.view.stoppedServices('red--shop')).toHaveLength(2);
  const serviceId = shop.view.byName('service', 'red--shop_db')!.id;
  expect(credentialsFor(shop.view, { serviceId, image: 'sample' })).toMatchObject([
    { credentials: { username: 'ci' } },
  ]);
  expect(shop.view.list('backupPlan')[0]?.stacks).toMatchObject([{ stack: 'red--shop', keep: { last: 3 } }]);
  expect(shop.view.cluster()?.notificationChannels?.[0]?.stacks).toEqual(['red--shop', 'blog']);
});

test('a build of a project gets the prefix of the next one', () => {
  const shop = new Shop();
  const spec = withMounts('red--app_web', [], { labels: { [STACK_LABEL]: 'red--app' } });
  shop.deploy(withContainer(spec, { image: `red--app_web:1@${DIGEST}` }));
  shop.start('blue', 'red--app');
  shop.run((tx) => applyMove(tx, moveOf(tx, 'red--app')!, shop));
  expect(shop.view.byName('service', 'blue--app_web')?.spec.task.container.image).toBe(
    `blue--app_web:1@${DIGEST}`,
  );
});

test('external secrets are copied unless the project has them, and an external network must be shared', () => {
  const worker = withContainer(
    withMounts('shop_worker', [], { labels }),
    { secrets: ['smtp', 'api'].map(secretRef) },
    { networks: [{ target: 'edge' }] },
  );
  const shop = new Shop([worker], (tx, env) => [
    createNetwork(tx, { name: 'edge' }, env),
    ['smtp', 'api', 'red--api'].map((name) =>
      createPayload(tx, 'secret', { spec: { name }, data: Buffer.from(name) }, env),
    ),
  ]);
  expect(() => shop.start()).toThrow('swarm project share --network edge --with red default');
  shop.run((tx) => setShare(tx, 'default', { kind: 'network', name: 'edge', projects: ['red'] }));
  expect(moveWarnings(shop.view, shop.start().plan)).toEqual([
    'the external secret smtp is copied to red--smtp',
    'the stack will use the existing secret red--api instead of api',
  ]);
  shop.runControllers();
  const { container, networks } = shop.view.byName('service', 'red--shop_worker')!.spec.task;
  expect(
    container.secrets?.map(({ secretId }) => Buffer.from(shop.view.get('secret', secretId)!.data).toString()),
  ).toEqual(['smtp', 'red--api']);
  expect(networks?.[0]?.target).toBe(shop.view.byName('network', 'edge')?.id);
  expect(shop.view.byName('secret', 'smtp')).toBeDefined();
});

const NFS = { type: 'nfs', device: ':/media', o: 'addr=10.0.0.9' };
const DEVICE = { type: 'none', device: '/mnt/media', o: 'bind' };
const withDriver = (driver: object): Mount => mount('media', { volume: { driver } } as Partial<Mount>);

test.each([
  ['a network file system', withDriver({ name: 'local', options: NFS }), NFS, undefined],
  ['options that only the node knows', mount('media'), NFS, 'that its mount in shop_media lacks'],
  [
    'a device on one of several nodes',
    withDriver({ name: 'local', options: DEVICE }),
    DEVICE,
    'node.hostname==host-c',
  ],
  ['a plugin', withDriver({ name: 'rclone' }), {}, 'finds its data by name'],
  ['the service ID in its name', mount('media-{{.Service.ID}}'), {}, 'contains the service ID'],
])('a volume with %s', (_title, media, options, error) => {
  const shop = new Shop([withMounts('shop_media', [media], { labels })]);
  shop.report('c', {
    media: { storage: options === NFS ? 'network' : 'device', optionsDigest: volumeOptionsDigest(options) },
  });
  const result = (() => {
    try {
      return shop.start().plan.data.find(({ name }) => name === 'red--media')?.method;
    } catch (cause) {
      return (cause as Error).message;
    }
  })();
  expect(result).toContain(error ?? 'keep');
});

test.each<[string, (shop: Shop) => unknown, string]>([
  [
    'another user of a volume',
    (shop) => shop.deploy(withMounts('report', [mount('shop_data')])),
    'report also uses shop_data',
  ],
  [
    'another user of a network',
    (shop) =>
      shop.deploy(withContainer(withMounts('report', []), {}, { networks: [{ target: 'shop_net' }] })),
    'report also uses network shop_net',
  ],
  [
    'a dependent service',
    (shop) => shop.deploy(withMounts('report', [], { labels: { [START_AFTER_LABEL]: 'shop_db' } })),
    'report depends on shop_db',
  ],
  [
    'a service of that name',
    (shop) => shop.deploy(withMounts('red--shop_db', [])),
    'already has the service red--shop_db',
  ],
  [
    'a volume of that name',
    (shop) => shop.report('c', { 'red--shop_data': {} }),
    'already has a volume red--shop_data',
  ],
  ['a lost node', (shop) => shop.setNode('a', 'down'), 'unavailable'],
  [
    'an unfinished update',
    (shop) => shop.run((tx) => restartService(tx, { service: 'shop_db' })),
    'is unfinished',
  ],
])('rejects %s', (_title, change, message) => {
  const shop = new Shop();
  change(shop);
  expect(() => shop.start()).toThrow(message);
});

test('rejects its own project, a missing project and a missing stack', () => {
  const shop = new Shop();
  expect(() => shop.start('default')).toThrow('already in project default');
  expect(() => shop.start('green')).toThrow('green not found');
  expect(() => shop.start('red', 'blog')).toThrow('does not exist');
});
