import { STACK_LABEL, domainClaimsOf, type PortConfig, type ServiceSpec } from '@skep/model';
import { onlyTcpPort } from '@skep/model/port-readiness';
import { updateOrderOf } from '@skep/model/update-order';
import { describe, expect, test } from 'vitest';

import { afterVerdict } from '../../core/revisions/revisions.ts';
import { failRollout } from '../../core/rollout/rollout-status.ts';
import { newTask } from '../../core/slots/apply-task-plan.ts';
import { allocateNetwork, allocateService, allocateTask } from '../../placement/allocator/allocate.ts';
import { AddressAllocator } from '../../placement/allocator/ipam.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createNetwork } from '../networks/network.ts';
import { portSettings } from '../networks/reserved-ports.ts';
import { applyRuling } from '../rollouts/apply-ruling.ts';
import {
  createService,
  removeService,
  rollbackService,
  scaleService,
  updateService,
} from '../services/service.ts';
import { deployStack } from '../stacks/stack.ts';
import { syncDefaultOrder } from './default-order.ts';
import { settleHandover } from './domain-handover.ts';
import { recordExpectedPorts } from './expected-ports.ts';
import { updateProxy } from './proxy.ts';
import { routeOwnersOf } from './route-owners.ts';
import { servedRoutesOf } from './served-routes.ts';
import { routeTargetOf, trafficSpecOf } from './task-targets.ts';

const site = (name: string, labels = {}, rest: Partial<ServiceSpec> = {}) =>
  aSpec(name, { labels: { 'skep.domain': 'a.test', ...labels }, ...rest });
const tcp = (publishedPort: number, targetPort: number): PortConfig => ({
  protocol: 'tcp',
  publishMode: 'ingress',
  publishedPort,
  targetPort,
});
const image = (name: string, rest = {}) => ({ task: { container: { image: name, ...rest } } });

class Cluster extends TestStore {
  readonly #allocator = new AddressAllocator();
  #attempt = 0;

  constructor(...specs: ServiceSpec[]) {
    super();
    this.setDefaults(true);
    specs.forEach((spec) => this.create(spec));
  }

  setDefaults(isOn: boolean) {
    this.run((tx) => tx.patch('cluster', tx.cluster()!.id, { portReadiness: isOn, startFirst: isOn }));
    this.pass();
  }

  get(name = 'web') {
    return this.view.byName('service', name)!;
  }

  create(spec: ServiceSpec) {
    this.run((tx) => createService(tx, spec, this));
    this.pass();
  }

  change(spec: ServiceSpec) {
    this.run((tx) => updateService(tx, { service: spec.name, spec }));
    this.pass();
  }

  /** Changes a spec and keeps the first one as the last good revision. */
  release(next: ServiceSpec) {
    const { id, spec, specVersion, lastGood = { spec, specVersion } } = this.get(next.name);
    this.run((tx) => updateService(tx, { service: id, spec: next }));
    this.run((tx) => tx.patch('service', id, { lastGood }));
    this.pass();
  }

  fail() {
    const failure = { cause: 'task', message: '' } as const;
    this.run((tx) =>
      applyRuling(tx, this.get(), failRollout({ service: this.get(), nowMs: 0 }, { failure })),
    );
  }

  prove(name = 'web') {
    this.run((tx) => tx.patch('service', this.get(name).id, afterVerdict(this.get(name), { state: 'good' })));
    this.pass();
  }

  pass() {
    for (const { id } of this.view.list('service')) {
      this.run((tx) =>
        allocateService(
          tx,
          syncDefaultOrder(tx, settleHandover(tx, tx.get('service', id)!)),
          this.#allocator,
        ),
      );
    }
  }

  start(name: string, listening: number[], exposed?: number) {
    const [id, service] = [this.newId(), this.get(name)];
    const planned = { slot: 1, desiredState: 'running', attempt: ++this.#attempt } as const;
    this.run((tx) => {
      const task = tx.create('task', newTask(service, planned, { id, nowMs: 0 }));
      allocateTask(tx, service, task, this.#allocator);
      recordExpectedPorts(tx, service, task);
      tx.setTaskStatus(id, {
        state: 'running',
        atMs: 0,
        message: '',
        ports: { listening, ...(exposed && { exposed }) },
      });
    });
    this.pass();
    return this.view.get('task', id)!;
  }

  holder() {
    return domainClaimsOf(routeOwnersOf(this.view)).find(({ host }) => host === 'a.test')?.owner.service?.spec
      .name;
  }

  /** The target of each served route in each task. */
  targets() {
    const service = this.get();
    return servedRoutesOf(service).map((route) =>
      this.view
        .tasksByService(service.id)
        .map((task) => {
          const { protocol, port, isFallback } = routeTargetOf(route, trafficSpecOf(service, task), task);
          return isFallback ? 'none' : `${protocol}:${port}`;
        })
        .sort(),
    );
  }
}

describe('a release that has not proved itself', () => {
  test('each task keeps the port and protocol of its revision', () => {
    const cluster = new Cluster(site('web', { 'skep.domain.port': '1' }));
    cluster.start('web', [1]);
    for (const port of [2, 3, 4]) {
      cluster.release(
        site('web', { 'skep.domain.port': String(port), 'skep.domain.protocol': 'h2c' }, image(`v${port}`)),
      );
      cluster.start('web', [port]);
    }
    expect(cluster.targets()).toEqual([['h2c:2', 'h2c:3', 'h2c:4', 'http:1']]);
  });

  test('a new route for a path leads to the route that served it', () => {
    const cluster = new Cluster(site('web'));
    cluster.start('web', [80]);
    cluster.release(
      site('web', { 'skep.domain-api': 'a.test/api', 'skep.domain-api.port': '9' }, image('v2')),
    );
    expect(cluster.targets()).toEqual([['http:80'], ['http:80']]);
  });

  test('a removed domain keeps its guards and redirects', () => {
    const cluster = new Cluster(
      site('web', { 'skep.domain.allow': '10.0.0.0/8', 'skep.domain.redirect-from': 'www.test' }),
    );
    cluster.release(site('web', { 'skep.domain': 'b.test' }, image('v2')));
    expect(servedRoutesOf(cluster.get())).toMatchObject([
      { name: '', allow: [] },
      { name: '_old', domains: [{ host: 'a.test' }], allow: ['10.0.0.0/8'], redirectFrom: ['www.test'] },
    ]);
    cluster.prove();
    expect(cluster.holder()).toBeUndefined();
  });

  test.each([{ 'skep.domain.protocol': 'passthrough' }, { 'skep.domain.strip-prefix': 'true' }])(
    '%o waits for the proof',
    (labels) => {
      const cluster = new Cluster(site('web'));
      const before = servedRoutesOf(cluster.get());
      cluster.release(site('web', labels, image('v2')));
      expect(servedRoutesOf(cluster.get())).toEqual(before);
    },
  );

  test.each(['vip', 'dnsrr'] as const)('VIPs and published ports stay allocated (%s)', (mode) => {
    const cluster = new Cluster();
    cluster.run((tx) => allocateNetwork(tx, createNetwork(tx, { name: 'back', driver: 'overlay' }, cluster)));
    const task = { ...image('v1').task, networks: [{ target: 'back' }] };
    cluster.create(aSpec('web', { task, endpoint: { ports: [tcp(8080, 80), tcp(0, 81)] } }));
    const { endpoint } = cluster.get();
    expect(endpoint?.virtualIps).toHaveLength(2);
    cluster.release(aSpec('web', { endpoint: { mode } }));
    expect(cluster.get().endpoint).toEqual({ ...endpoint, mode });
    cluster.prove();
    expect(cluster.get().endpoint).toEqual({ mode, ports: [], virtualIps: [] });
  });

  test('a port that moves to host mode stays in the mesh', () => {
    const [mesh, host] = [tcp(8080, 80), { ...tcp(8080, 80), publishMode: 'host' as const }];
    const cluster = new Cluster(aSpec('web', { endpoint: { ports: [mesh] } }));
    cluster.release(aSpec('web', { endpoint: { ports: [host] } }));
    expect(cluster.get().endpoint?.ports).toEqual([host, mesh]);
    cluster.prove();
    expect(cluster.get().endpoint?.ports).toEqual([host]);
  });

  test('only a cluster without port readiness gives a removed port to another service', () => {
    const endpoint = { ports: [tcp(8080, 80)] };
    const cluster = new Cluster(aSpec('web', { endpoint }));
    cluster.release(aSpec('web'));
    expect(() => cluster.create(aSpec('next', { endpoint }))).toThrow('already in use');
    cluster.setDefaults(false);
    cluster.create(aSpec('next', { endpoint }));
    expect(cluster.get().endpoint?.ports).toEqual([]);
    expect(() => cluster.create(aSpec('third', { endpoint }))).toThrow('already in use');
  });

  test('a removed domain does not reserve the ports of the proxy', () => {
    const cluster = new Cluster(site('web'));
    cluster.release(aSpec('web'));
    expect(() => cluster.create(aSpec('traefik', { endpoint: { ports: [tcp(80, 80)] } }))).not.toThrow();
  });

  test('a new task is expected on the published ports that worked, at their new targets', () => {
    const cluster = new Cluster(aSpec('web', { endpoint: { ports: [tcp(8080, 80), tcp(8443, 443)] } }));
    expect(cluster.start('web', [80]).expectedPorts).toBeUndefined();
    cluster.release(aSpec('web', { ...image('v2'), endpoint: { ports: [tcp(8080, 3000), tcp(8443, 443)] } }));
    expect(cluster.start('web', []).expectedPorts).toEqual([3000]);
  });
});

describe.each(['host', 'ingress'] as const)(
  'a failed release that removed a port in %s mode',
  (publishMode) => {
    const withRemovedPort = (port: number) => {
      const cluster = new Cluster(aSpec('web', { endpoint: { ports: [{ ...tcp(port, 80), publishMode }] } }));
      cluster.setDefaults(false);
      cluster.release(aSpec('web', image('v2')));
      return cluster;
    };
    const next = aSpec('next', { endpoint: { ports: [tcp(80, 80)] } });

    test.each<[string, number, (cluster: Cluster) => unknown]>([
      ['the routing mesh', 80, (cluster) => cluster.create(next)],
      ['the first domain', 80, (cluster) => cluster.create(site('next'))],
      ['a reservation', 81, (cluster) => portSettings(cluster.view, { reservedPorts: ['81'] })],
      [
        'the proxy',
        81,
        (cluster) => cluster.run((tx) => updateProxy(tx, { httpPort: 81, consoleDomain: 'c.test' })),
      ],
    ])('keeps it from %s', (_, port, take) => {
      const cluster = withRemovedPort(port);
      cluster.fail();
      expect(() => take(cluster)).toThrow(/service '?web/);
      cluster.prove();
      expect(() => take(cluster)).not.toThrow();
    });

    test('does not block the settings of a proxy that took it before the failure', () => {
      const cluster = withRemovedPort(80);
      cluster.create(site('next'));
      cluster.fail();
      expect(() => cluster.run((tx) => updateProxy(tx, { httpsPort: 8443 }))).not.toThrow();
      cluster.run((tx) => updateProxy(tx, { httpPort: 8080 }));
      expect(() => cluster.run((tx) => updateProxy(tx, { httpPort: 80 }))).toThrow(/service '?web/);
    });

    test.each([next, site('next')])(
      'does not block a service that took it before the failure (%#)',
      (spec) => {
        const cluster = withRemovedPort(80);
        cluster.create(spec);
        cluster.fail();
        expect(() => cluster.change({ ...spec, ...image('v2') })).not.toThrow();
      },
    );
  },
);

test('a change in place cannot point working traffic to a closed port', () => {
  const web = (port: number, target: number, labels = {}) =>
    site(
      'web',
      { 'skep.domain.port': String(port), ...labels },
      { endpoint: { ports: [tcp(8080, target), tcp(9, 9)] } },
    );
  const cluster = new Cluster(web(80, 80));
  cluster.start('web', [80, 81]);
  expect(() => cluster.change(web(82, 80))).toThrow(
    'skep.domain.port: the running tasks listen on 80, 81, not on port 82',
  );
  expect(() => cluster.change(web(80, 82))).toThrow('published port 8080');
  cluster.change(web(81, 81));
  expect(cluster.targets()).toEqual([['http:81']]);
  cluster.change(web(82, 82, { 'skep.port-readiness': 'false' }));
});

test.each<[object, number[], string]>([
  [{}, [8000], 'http:8000'],
  [{}, [80, 8000], 'http:80'],
  [{ 'skep.expose': '3000' }, [3000, 8000], 'http:3000'],
  [{ 'skep.domain.port': '80' }, [8000], 'none'],
])('with EXPOSE 8000, labels %o and listeners %o, the target is %s', (labels, listening, target) => {
  const cluster = new Cluster(site('web', labels));
  cluster.start('web', listening, 8000);
  expect(cluster.targets()).toEqual([[target]]);
});

test.each(['skep.expose', 'skep.port-readiness'])('an invalid %s is rejected', (label) => {
  expect(() => new Cluster(site('web', { [label]: 'no' }))).toThrow(`label ${label}: "no" is not`);
});

describe('the default order', () => {
  const orders = (cluster: Cluster) => [
    updateOrderOf(cluster.get(), 'update'),
    updateOrderOf(cluster.get(), 'rollback'),
  ];

  test('follows the setting of the cluster', () => {
    const cluster = new Cluster(site('web', {}, { update: { parallelism: 2 } }));
    expect(orders(cluster)).toEqual(['start-first', 'start-first']);
    cluster.setDefaults(false);
    expect(orders(cluster)).toEqual(['stop-first', 'stop-first']);
  });

  test.each<Partial<ServiceSpec>>([
    { labels: {} },
    { labels: { 'skep.domain': 'a.test', 'skep.at-most-once': 'true' } },
    { update: { order: 'stop-first' } },
    { endpoint: { ports: [{ ...tcp(8080, 80), publishMode: 'host' }] } },
    { task: { ...image('a').task, placement: { maxReplicasPerNode: 1 } } },
    image('a', { hostname: 'db{{.Task.Slot}}' }),
    image('a', { mounts: [{ type: 'volume', source: 'data', target: '/data' }] }),
    image('a', { mounts: [{ type: 'bind', source: '/srv', target: '/data' }] }),
  ])('is stop-first with %j', (rest) => {
    expect(orders(new Cluster(site('web', {}, rest)))).toEqual(['stop-first', 'stop-first']);
  });
});

describe('moving a domain', () => {
  const blue = (labels = {}) => site('blue', { [STACK_LABEL]: 'old', ...labels });
  const green = site('green', { 'skep.takeover': 'old' });

  test('needs the name of the holder', () => {
    const cluster = new Cluster(blue());
    expect(() => cluster.create(site('green'))).toThrow('skep.takeover=blue');
    expect(() => cluster.create(site('green', { 'skep.takeover': 'true' }))).toThrow('already a domain');
  });

  test('a receiver that is rolled back and scaled leaves the domain where it was', () => {
    const cluster = new Cluster(blue(), aSpec('green'));
    cluster.start('blue', [80]);
    cluster.release(green);
    cluster.change(blue({ 'skep.domain': 'b.test' }));
    cluster.run((tx) => rollbackService(tx, { service: 'green' }));
    cluster.run((tx) => scaleService(tx, { service: 'green', replicas: 2 }));
    cluster.pass();
    expect(cluster.holder()).toBe('blue');
  });

  test('happens when the receiver listens, and only a new label reverses it', () => {
    const cluster = new Cluster(blue(), green);
    cluster.start('blue', [80]);
    cluster.start('green', []);
    expect(cluster.holder()).toBe('blue');
    cluster.start('green', [80]);
    cluster.change(blue({ team: 'a' }));
    expect(cluster.holder()).toBe('green');
    cluster.change(blue({ 'skep.takeover': 'green' }));
    cluster.change(green);
    expect(cluster.holder()).toBe('blue');
    cluster.run((tx) => removeService(tx, 'blue'));
    expect(cluster.holder()).toBe('green');
  });

  test.each([true, false])(
    'within a stack, the old service serves until then (receiver first: %s)',
    (isFirst) => {
      const labels = { [STACK_LABEL]: 's' };
      const cluster = new Cluster(site('web', labels));
      cluster.start('web', [8000], 8000);
      const specs = [site('front', labels), aSpec('web', { labels })];
      const services = isFirst ? specs : specs.toReversed();
      cluster.run((tx) =>
        deployStack(
          tx,
          { name: 's', networks: [], secrets: [], configs: [], services, deployedBy: 'ann' },
          cluster,
        ),
      );
      expect(cluster.start('web', [8000]).networks).toHaveLength(1);
      cluster.prove();
      expect([cluster.holder(), servedRoutesOf(cluster.get())[0]?.port]).toEqual(['web', 8000]);
      cluster.start('front', [80]);
      expect(cluster.holder()).toBe('front');
      cluster.pass();
      expect([cluster.get().handover, cluster.get('front').handover]).toEqual([undefined, undefined]);
    },
  );
});

test.each([
  ['SSH is skipped', 22, {}, { listening: [22, 80] }, 80],
  ['SMTP is skipped for the exposed port', 1025, {}, { listening: [1025], exposed: 8025 }, 8025],
  ['exposed SSH is skipped too', 22, { 'skep.expose': '22' }, { listening: [22], exposed: 22 }, 80],
  ['an explicit port stays', 22, { 'skep.domain.port': '22' }, { listening: [22, 80] }, 22],
  ['passthrough carries IMAP', 993, { 'skep.domain.protocol': 'passthrough' }, { listening: [443] }, 993],
  ['passthrough skips SSH', 22, { 'skep.domain.protocol': 'passthrough' }, { listening: [22] }, 443],
  ['nothing changes without port readiness', 2222, {}, undefined, 2222],
])('the only published port: %s', (_title, published, labels, ports, expected) => {
  const spec = site('web', labels, { endpoint: { ports: [tcp(9000, published)] } });
  const task = { status: { ports } } as Parameters<typeof routeTargetOf>[2];
  expect(routeTargetOf(servedRoutesOf({ spec })[0]!, spec, task).port).toBe(expected);
});

test('of several exposed ports, the one that may be HTTP is used', () => {
  expect(
    [
      ['22/tcp', '3000/tcp'],
      ['22', '25'],
      ['22', '3000', '9000'],
    ].map(onlyTcpPort),
  ).toEqual([3000, undefined, undefined]);
});
