import { STACK_LABEL, type ServiceSpec } from '@skep/model';
import { routesOf } from '@skep/model/route-labels';
import { describe, expect, test } from 'vitest';

import { newTask } from '../../core/slots/apply-task-plan.ts';
import { isTaskCurrent, specChange } from '../../core/tasks/spec-change.ts';
import { allocateService, allocateTask } from '../../placement/allocator/allocate.ts';
import { AddressAllocator } from '../../placement/allocator/ipam.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createPayload } from '../payloads/payload.ts';
import { createService, rollbackService, updateService } from '../services/service.ts';
import { deployStack } from '../stacks/stack.ts';
import { basicAuthUsersOf } from './basic-auth-users.ts';
import { updateProxy, type ProxyPatch } from './proxy.ts';

const withDomain = (name: string, domain: string, labels = {}, rest: Partial<ServiceSpec> = {}) =>
  aSpec(name, { labels: { 'skep.domain': domain, ...labels }, ...rest });
const publishing = (name: string, publishedPort: number, publishMode: 'ingress' | 'host' = 'ingress') =>
  aSpec(name, { endpoint: { ports: [{ protocol: 'tcp', targetPort: 80, publishedPort, publishMode }] } });

function storeWith(...specs: ServiceSpec[]) {
  const store = new TestStore();
  specs.forEach((spec) => store.run((tx) => createService(tx, spec, store)));
  return {
    store,
    create: (spec: ServiceSpec) => store.errorOf((tx) => createService(tx, spec, store)),
    update: (spec: ServiceSpec) => store.errorOf((tx) => updateService(tx, { service: spec.name, spec })),
    setProxy: (patch: ProxyPatch) => store.errorOf((tx) => updateProxy(tx, patch)),
  };
}

const ACCEPTED = 'not refused';

describe('domains of services', () => {
  test('an invalid label is rejected with its name', () => {
    expect(storeWith().create(withDomain('a', 'a.test', { 'skep.domain.port': 'http' }))).toMatch(
      /^invalid_argument: label skep\.domain\.port: "http" is not valid; use a port/,
    );
  });

  test('a cluster has a limited number of different pages', () => {
    const withPage = (index: number, page: number) =>
      withDomain(`s${index}`, `${index}.test`, { 'skep.domain.error-page': `<p>${page}` });
    const { create } = storeWith(...Array.from({ length: 200 }, (_, index) => withPage(index, index)));
    expect(create(withPage(200, 200))).toContain('201 different error and maintenance pages');
    expect(create(withPage(200, 0))).toBe(ACCEPTED);
  });

  test('two services cannot have one domain, under any spelling or as a redirect', () => {
    const { create } = storeWith(withDomain('web', 'a.test/shop', { 'skep.domain.redirect-from': 'b.test' }));
    expect(create(withDomain('other', 'A.test./Shop/'))).toContain(
      'a.test/shop is already a domain of service web',
    );
    expect(create(withDomain('other', 'b.test'))).toContain('b.test is already a domain of service web');
    expect(create(withDomain('other', 'a.test', { 'skep.domain.protocol': 'passthrough' }))).toContain(
      'entire host',
    );
    expect(create(withDomain('other', 'a.test, a.test/shop/cart, *.test'))).toBe(ACCEPTED);
  });

  test('a rollback cannot take back a domain that another service has now', () => {
    const { store, create, update } = storeWith(withDomain('web', 'a.test'));
    expect([update(withDomain('web', 'b.test')), create(withDomain('other', 'a.test'))]).toEqual([
      ACCEPTED,
      ACCEPTED,
    ]);
    expect(store.errorOf((tx) => rollbackService(tx, { service: 'web' }))).toContain(
      'domain of service other',
    );
  });

  test('a conflict from a race does not block other updates', () => {
    const { store, update } = storeWith(withDomain('web', 'a.test'));
    store.run((tx) =>
      tx.create('service', { id: 'late', spec: withDomain('late', 'a.test'), specVersion: 1 }),
    );
    expect(update(withDomain('web', 'a.test', { team: 'a' }))).toBe(ACCEPTED);
  });

  test('the number of domains is limited', () => {
    const many = (name: string) =>
      withDomain(name, Array.from({ length: 1000 }, (_, n) => `${name}${n}.test`).join());
    expect(storeWith(many('a'), many('b')).create(withDomain('c', 'c.test'))).toContain('the limit is 2000');
  });

  test('a domain among the container labels is rejected, because it would do nothing', () => {
    const task = { container: { image: 'a', labels: { 'skep.domain': 'a.test' } } };
    expect(storeWith().create(aSpec('a', { task }))).toContain('deploy.labels');
  });

  test('a service on the host network cannot have a domain', () => {
    const task = { container: { image: 'a' }, networks: [{ target: 'host' }] };
    expect(storeWith().create(withDomain('a', 'a.test', {}, { task }))).toContain('cannot reach tasks');
  });

  test('tasks join the ingress network without a VIP, and only the first domain replaces them', () => {
    const { store, update } = storeWith(withDomain('web', 'a.test'));
    const web = () => store.view.byName('service', 'web')!;
    store.run((tx) => {
      const allocator = new AddressAllocator();
      const { service } = allocateService(tx, web(), allocator);
      const task = newTask(service, { slot: 1, desiredState: 'running' }, { id: 'task', nowMs: 0 });
      allocateTask(tx, service, tx.create('task', task), allocator);
    });
    const task = store.view.get('task', 'task')!;
    expect([web().endpoint?.virtualIps, task.networks[0]?.addresses]).toEqual([[], ['10.0.0.2/24']]);
    expect(specChange(aSpec('web'), web().spec)).toBe('replace');
    for (const spec of [withDomain('web', 'b.test'), publishing('web', 8080)]) {
      update(spec);
      expect(isTaskCurrent({ ...web(), specVersion: 99 }, task)).toBe(true);
    }
    update(aSpec('web'));
    expect(isTaskCurrent(web(), task)).toBe(false);
  });
});

describe('stacks', () => {
  const deploy = (store: TestStore, domains: Record<string, string>) => {
    const services = Object.entries(domains).map(([name, domain]) =>
      withDomain(name, domain, { [STACK_LABEL]: 's' }),
    );
    const input = {
      name: 's',
      networks: [],
      secrets: [],
      configs: [],
      services,
      prune: true,
      deployedBy: 'ann',
    };
    return store.errorOf((tx) => deployStack(tx, input, store));
  };

  test('one deploy can swap domains, or give one to a renamed service', () => {
    const { store } = storeWith();
    const steps = [{ a: 'a.test', b: 'b.test' }, { a: 'b.test', b: 'a.test' }, { c: 'a.test' }];
    expect(steps.map((domains) => deploy(store, domains as Record<string, string>))).toEqual(
      steps.map(() => ACCEPTED),
    );
  });

  test('a conflict within the stack or with another service changes nothing', () => {
    const { store } = storeWith(withDomain('web', 'web.test'));
    expect(deploy(store, { a: 'a.test', b: 'a.test' })).toMatch(
      /service b: .* already a domain of service a/,
    );
    expect(deploy(store, { a: 'web.test' })).toContain('already a domain of service web');
    expect(store.view.list('service')).toHaveLength(1);
  });
});

describe('basic authentication', () => {
  function withSecret(data: Uint8Array | string, name = 'users') {
    const { store, create } = storeWith();
    const bytes = typeof data === 'string' ? new TextEncoder().encode(data) : data;
    store.run((tx) => createPayload(tx, 'secret', { spec: { name: 'shop_users' }, data: bytes }, store));
    const secrets = [
      { secretId: '', secretName: 'shop_users', file: { name: 'users', uid: '0', gid: '0', mode: 0o444 } },
    ];
    const task = { container: { image: 'a', secrets } };
    const outcome = create(withDomain('web', 'a.test', { 'skep.domain.basic-auth': name }, { task }));
    const spec = store.view.byName('service', 'web')?.spec;
    return spec === undefined
      ? outcome
      : basicAuthUsersOf(spec, routesOf(spec)[0]!, (id) => store.view.get('secret', id));
  }

  test('reads the secret as people save it', () => {
    const text = '\uFEFF# staff\r\nann:pä:ss\r\n\r\nbob: x ';
    const users = { ok: true, value: ['ann:pä:ss', 'bob: x '] };
    const utf16 = new Uint8Array(Uint16Array.from(text, (character) => character.charCodeAt(0)).buffer);
    expect([withSecret(text), withSecret(utf16, 'shop_users')]).toEqual([users, users]);
  });

  test.each([
    ['hunter2', 'line 1 of secret users is not user:password'],
    ['ann:x\nbob:', 'line 2 of secret users is not user:password'],
    ['ann:$apr1$hunter2$aaaaaaaaaaaaaaaaaaaaaa', 'has a password hash'],
    ['# nobody', 'must have 1 to 1000 lines'],
  ])('rejects %j without quoting it', (text, message) => {
    expect(withSecret(text)).toContain(message);
    expect(withSecret(text)).not.toContain('hunter2');
  });

  test('rejects a secret that the service does not have', () => {
    expect(withSecret('a:b', 'other')).toContain('the service has no secret other');
  });
});

describe("the proxy's ports", () => {
  test('stay with a service that publishes them, until the proxy moves', () => {
    const { create, setProxy } = storeWith(publishing('traefik', 443));
    expect(create(withDomain('web', 'a.test'))).toContain('service traefik publishes port 443');
    expect(setProxy({ consoleDomain: 'skep.test' })).toContain('service traefik publishes port 443');
    expect([setProxy({ httpsPort: 8443 }), create(withDomain('web', 'a.test'))]).toEqual([
      ACCEPTED,
      ACCEPTED,
    ]);
    expect(setProxy({ httpsPort: 443 })).toContain('service traefik publishes port 443');
  });

  test('cannot be published while a domain exists, except in host mode next to labelled nodes', () => {
    const { store, create, update, setProxy } = storeWith(withDomain('web', 'a.test'));
    expect(create(publishing('traefik', 80, 'host'))).toContain('publishes port 80');
    store.addNode('edge', { labels: { edge: '' } });
    expect([setProxy({ nodeLabel: 'edge' }), create(publishing('traefik', 80, 'host'))]).toEqual([
      ACCEPTED,
      ACCEPTED,
    ]);
    expect(create(publishing('caddy', 443))).toContain('publishes port 443');
    expect(update(publishing('web', 443))).toBe(ACCEPTED);
  });
});

describe('updateProxy', () => {
  test('normalizes values, keeps absent ones, and removes null ones', () => {
    const { store, setProxy } = storeWith();
    setProxy({ consoleDomain: 'Skep.Test', trustedProxies: ['192.0.2.9/24', '::1'] });
    setProxy({ httpPort: 81 });
    const expected = { httpPort: 81, httpsPort: 443, trustedProxies: ['192.0.2.0/24', '::1/128'] };
    expect(store.view.cluster()?.proxy).toEqual({ ...expected, consoleDomain: 'skep.test' });
    setProxy({ consoleDomain: null, nodeLabel: null });
    expect(store.view.cluster()?.proxy).toEqual(expected);
  });

  test.each<[ProxyPatch, string]>([
    [{ httpPort: 443 }, 'cannot both use port 443'],
    [{ nodeLabel: 'egde' }, 'no node has the label "egde"'],
    [{ trustedProxies: ['10.0.0.0/8\n  bind :22'] }, 'not an IP address'],
    [{ consoleDomain: '*.test' }, 'wildcard'],
    [{ consoleDomain: 'skep.test/console' }, 'not a valid domain'],
    [{ consoleDomain: 'a.test' }, 'already a domain of service web'],
  ])('rejects %j', (patch, message) => {
    expect(storeWith(withDomain('web', 'a.test/path')).setProxy(patch)).toContain(message);
  });

  test("no service can share the console's origin", () => {
    const { create, setProxy } = storeWith();
    setProxy({ consoleDomain: 'skep.test' });
    expect(create(withDomain('web', 'skep.test/path'))).toContain('conflicts with skep.test of the console');
  });
});
