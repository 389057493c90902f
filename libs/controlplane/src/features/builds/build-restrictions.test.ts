import { expect, test } from 'vitest';

import { STACK_LABEL, type Node, type Service } from '@skep/model';

import { restrictionsOf, type BuildPermissions } from './build-restrictions.ts';

const DEPLOYER: BuildPermissions = {
  userId: 'ann',
  isAdmin: false,
  hasHostNetwork: false,
  mayReplaceTags: false,
};

const serviceOf = (name: string, image: string, stack: string): Service =>
  ({
    spec: { name, labels: { [STACK_LABEL]: stack }, task: { container: { image } } },
  }) as unknown as Service;

const cluster = {
  nodes: [
    { status: { addr: '10.0.0.1' }, dataPathAddr: '10.1.0.1', manager: { addr: '[fd00::1]:2377' } },
    { status: { addr: '' } },
  ] as Node[],
  services: [
    serviceOf('shop_web', 'shop-web@sha256:1', 'shop'),
    serviceOf('blog_db', 'mysql:9@sha256:2', 'blog'),
  ],
};

test("a deployer is isolated from the nodes, and from the tags of all services but the stack's own", () => {
  expect(restrictionsOf(DEPLOYER, { stack: 'shop' }, cluster)).toEqual({
    cacheScope: 'ann',
    nodeAddresses: ['10.0.0.1', '10.1.0.1', 'fd00::1'],
    usedTags: { 'docker.io/library/mysql:9': 'blog_db' },
  });
  expect(restrictionsOf(DEPLOYER, {}, cluster).usedTags).toHaveProperty([
    'docker.io/library/shop-web:latest',
  ]);
});

test('host permissions lift their restrictions, but only an administrator shares the cache of the host', () => {
  const trusted = { ...DEPLOYER, hasHostNetwork: true, mayReplaceTags: true };
  expect(restrictionsOf(trusted, { network: 'host' }, cluster)).toEqual({ cacheScope: 'ann' });
  expect(restrictionsOf({ ...trusted, isAdmin: true }, { network: 'backend' }, cluster)).toEqual({});
});

test('each project has its own cache, also for an administrator, and sees no service of another', () => {
  const imageScope = { project: 'staging' };
  for (const permissions of [DEPLOYER, { ...DEPLOYER, isAdmin: true }]) {
    expect(restrictionsOf(permissions, {}, { ...cluster, imageScope })).toMatchObject({
      cacheScope: 'staging--ann',
      imageScope,
    });
  }
  const services = [serviceOf('staging--blog_db', 'mysql:9', 'staging--blog')];
  const ofDefault = { nodes: [], services, imageScope: { project: 'default', others: ['staging'] } };
  expect(restrictionsOf(DEPLOYER, {}, ofDefault)).toMatchObject({
    cacheScope: 'ann',
    usedTags: { 'docker.io/library/mysql:9': 'of another project' },
  });
});

test.each([
  ['host', false, 'the permission host.network'],
  ['container:db', true, 'the role admin'],
  ['backend', true, 'the role admin'],
])('rejects the network %s', (network, hasHostNetwork, needed) => {
  expect(() => restrictionsOf({ ...DEPLOYER, hasHostNetwork }, { network }, cluster)).toThrow(needed);
});
