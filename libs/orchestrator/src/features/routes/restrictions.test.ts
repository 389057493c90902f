import { STACK_LABEL, type Labels, type ServiceSpec } from '@skep/model';
import { removedRestrictions } from '@skep/model/restrictions';
import { describe, expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { createPayload } from '../payloads/payload.ts';
import { applyRuling } from '../rollouts/apply-ruling.ts';
import { createService, rollbackService, updateService } from '../services/service.ts';
import { deployStack, type DeployStackInput } from '../stacks/stack.ts';

const FROM = 'skep.network.allow-from';
const ROUTE = { 'skep.domain': 'a.test' };

class Stack extends TestStore {
  #release = 0;

  /** Each spec has another variable, as a new release would. */
  spec(labels: Labels, name = 'web'): ServiceSpec {
    const container = { image: 'app', env: [`RELEASE=${String((this.#release += 1))}`] };
    return aSpec(name, { labels: { [STACK_LABEL]: 's', ...labels }, task: { container } });
  }

  deploy(labels: Labels, options: Partial<DeployStackInput> = {}): void {
    const input = { name: 's', networks: [], secrets: [], configs: [], deployedBy: 'ann', prune: true };
    this.run((tx) => deployStack(tx, { ...input, services: [this.spec(labels)], ...options }, this));
  }

  dockerDeploy(labels: Labels): void {
    this.run((tx) => updateService(tx, { service: 'web', spec: this.spec(labels), origin: 'declaration' }));
  }

  edit(labels: Labels, change = (spec: ServiceSpec) => spec): void {
    const { spec } = this.service();
    const edited = change({ ...spec, labels: { ...spec.labels, ...labels } });
    this.run((tx) => updateService(tx, { service: 'web', spec: edited }));
  }

  rollBack(): void {
    this.run((tx) => rollbackService(tx, { service: 'web', to: 'previous' }));
  }

  service(name = 'web') {
    return this.view.byName('service', name)!;
  }

  labels(name = 'web'): Labels {
    const { [STACK_LABEL]: _stack, 'skep.deployed': _digest, ...labels } = this.service(name).spec.labels!;
    return labels;
  }
}

function deployed(labels: Labels): Stack {
  const stack = new Stack();
  stack.deploy(labels);
  return stack;
}

describe.each<Labels>([
  { [FROM]: 'none' },
  { 'skep.network.allow-to': '*:443' },
  { 'skep.domain.allow': '10.0.0.0/8' },
  { 'skep.domain.rate-limit': '5/s' },
  { 'skep.domain.max-body': '1m' },
  { 'skep.domain.maintenance': 'true', 'skep.domain.maintenance-allow': '10.0.0.1' },
  { 'skep.domain.forward-auth': 'auth.test', 'skep.domain.forward-auth-path': '/check' },
])('the restriction %j', (restriction) => {
  const restricted = { ...ROUTE, ...restriction };

  test('stays through deploys of a file that never had it, until a reset', () => {
    const stack = deployed(ROUTE);
    stack.edit(restriction);
    stack.deploy(ROUTE);
    stack.dockerDeploy(ROUTE);
    stack.deploy(ROUTE);
    expect(stack.labels()).toEqual(restricted);
    stack.deploy(ROUTE, { isReset: true });
    expect(stack.labels()).toEqual(ROUTE);
  });

  test('of a file stays through a Docker client, and goes when the file drops it', () => {
    const stack = deployed(restricted);
    stack.dockerDeploy(ROUTE);
    expect(stack.labels()).toEqual(restricted);
    stack.deploy(ROUTE);
    expect(stack.labels()).toEqual(ROUTE);
  });

  test('stays through the rollback of the service and of the stack', () => {
    const stack = deployed(ROUTE);
    stack.deploy(restricted);
    stack.rollBack();
    expect(stack.service().spec.task.container.env).toEqual(['RELEASE=1']);
    expect(stack.labels()).toEqual(restricted);
    stack.deploy(ROUTE, { toRevision: 1 });
    stack.deploy(ROUTE);
    expect(stack.labels()).toEqual(restricted);
  });

  test('stays through an automatic rollback', () => {
    const stack = deployed(ROUTE);
    const { spec, specVersion } = stack.service();
    stack.deploy(restricted);
    const updateStatus = { state: 'rollback_started', startedAtMs: 1, message: '' } as const;
    const ruling = { updateStatus, rollbackTo: { spec, specVersion } };
    stack.run((tx) => applyRuling(tx, stack.service(), ruling));
    expect(stack.service().spec.task.container.env).toEqual(['RELEASE=1']);
    expect(stack.labels()).toEqual(restricted);
  });
});

test('a client removes the restriction that it declared, and an edit removes any', () => {
  const stack = new Stack();
  stack.run((tx) => createService(tx, stack.spec({ [FROM]: 'none' }), stack));
  stack.edit({ 'skep.network.allow-to': 'none' });
  stack.dockerDeploy({});
  expect(stack.labels()).toEqual({ 'skep.network.allow-to': 'none' });
  stack.edit({}, (spec) => ({ ...spec, labels: {} }));
  expect(stack.labels()).toEqual({});
});

test('a file that adopts a manual restriction can remove it, although that deploy changed nothing', () => {
  const stack = deployed({});
  stack.edit({ [FROM]: 'none' });
  stack.deploy({}, { services: [stack.service().spec] });
  stack.deploy({});
  expect(stack.labels()).toEqual({});
});

test.each([
  [FROM, 'a,b', 'a', 'a,b', 'a'],
  [FROM, 'a,b', 'a', 'a,c', 'a,c'],
  [FROM, 'a', 'a,b', 'a', 'a'],
  ['skep.domain.rate-limit', '5/s', '5/m', '5/s', '5/m'],
  ['skep.domain.rate-limit', '5/m', '5/s', '5/m', '5/m'],
  ['skep.domain.maintenance', 'false', 'true', 'false', 'true'],
])(
  '%s: the file has %s, a user sets %s, and a deploy of %s gives %s',
  (label, first, manual, next, result) => {
    const stack = deployed({ ...ROUTE, [label]: first });
    stack.edit({ [label]: manual });
    stack.deploy({ ...ROUTE, [label]: next });
    expect(stack.labels()[label]).toBe(result);
  },
);

test('a value of the file follows a rollback and the retry of its release', () => {
  const stack = deployed({ [FROM]: 'api' });
  stack.deploy({ [FROM]: 'backend' });
  stack.rollBack();
  expect(stack.labels()[FROM]).toBe('api');
  stack.deploy({ [FROM]: 'backend' });
  expect(stack.labels()[FROM]).toBe('backend');
});

test.each<[Labels, string[]]>([
  [{ 'skep.domain-x': 'a.test' }, ['skep.domain-x.allow']],
  [{ 'skep.domain': 'b.test' }, ['skep.domain.allow']],
  [{ 'skep.domain-x': 'b.test' }, ['skep.domain-x.allow']],
  [{ 'skep.domain': 'b.test', 'skep.domain-x': 'a.test' }, ['skep.domain.allow', 'skep.domain-x.allow']],
  [{}, []],
])('a restriction follows its route to %j', (routes, expected) => {
  const stack = deployed(ROUTE);
  stack.edit({ 'skep.domain.allow': '10.0.0.0/8' });
  const before = stack.service().spec;
  expect(removedRestrictions(before, { labels: routes })).toHaveLength(Math.min(expected.length, 1));
  stack.deploy(routes);
  expect(
    Object.keys(stack.labels())
      .filter((label) => label.endsWith('.allow'))
      .sort(),
  ).toEqual(expected.sort());
});

test('a restriction follows its domain to a renamed service', () => {
  const stack = deployed(ROUTE);
  stack.edit({ 'skep.domain.allow': '10.0.0.0/8' });
  stack.deploy({}, { services: [stack.spec(ROUTE, 'site')] });
  expect(stack.labels('site')).toEqual({ ...ROUTE, 'skep.domain.allow': '10.0.0.0/8' });
});

test('a rollback opens no earlier port or route around a restriction', () => {
  const stack = new Stack();
  const ports = [{ protocol: 'tcp', targetPort: 3000, publishedPort: 8080, publishMode: 'host' } as const];
  stack.deploy(
    {},
    { services: [{ ...stack.spec({ ...ROUTE, 'skep.domain-b': 'b.test' }), endpoint: { ports } }] },
  );
  stack.deploy({ ...ROUTE, 'skep.domain.allow': '10.0.0.0/8' });
  stack.rollBack();
  expect(stack.service().spec.endpoint?.ports).toEqual([]);
  expect(stack.labels()).toMatchObject({ 'skep.domain.port': '3000', 'skep.domain-b.allow': '10.0.0.0/8' });
});

describe('basic-auth', () => {
  function protectedStack(first: Labels): Stack {
    const stack = deployed(first);
    const payload = { spec: { name: 'staff' }, data: new TextEncoder().encode('ann:secret') };
    const { id } = stack.run((tx) => createPayload(tx, 'secret', payload, stack));
    const secrets = [
      { secretId: id, secretName: 'staff', file: { name: 'staff', uid: '0', gid: '0', mode: 0o400 } },
    ];
    stack.edit({ 'skep.domain.basic-auth': 'staff', 'skep.domain.protocol': 'http' }, (spec) => ({
      ...spec,
      task: { container: { ...spec.task.container, secrets } },
    }));
    return stack;
  }

  test('stays with its secret', () => {
    const stack = protectedStack(ROUTE);
    stack.rollBack();
    stack.deploy(ROUTE);
    expect(stack.labels()['skep.domain.basic-auth']).toBe('staff');
    expect(stack.service().spec.task.container.secrets).toMatchObject([{ secretName: 'staff' }]);
  });

  test('rejects a deploy to passthrough, and keeps its route in such a rollback', () => {
    const passthrough = { ...ROUTE, 'skep.domain.protocol': 'passthrough' };
    const stack = protectedStack(passthrough);
    expect(() => stack.deploy(passthrough)).toThrow('--label-rm skep.domain.basic-auth web');
    stack.rollBack();
    expect(stack.labels()).toMatchObject({
      'skep.domain.basic-auth': 'staff',
      'skep.domain.protocol': 'http',
    });
  });
});
