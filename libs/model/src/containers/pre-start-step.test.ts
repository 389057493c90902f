import { expect, test } from 'vitest';

import { imagesOf, type ContainerSpec } from './container-spec.ts';
import { stepContainerOf } from './pre-start-step.ts';

const BASE: ContainerSpec = {
  image: 'app:2@sha256:abc',
  command: ['serve'],
  args: ['--port=80'],
  user: '1000',
  dir: '/app',
  env: ['A=1', 'B=2'],
  readOnly: true,
  capabilityDrop: ['ALL'],
  hostAccess: { privileged: true },
  secrets: [{ secretId: 's', secretName: 's', file: { name: 'env:C', uid: '0', gid: '0', mode: 0 } }],
  hooks: { preStart: [{ image: 'app:2' }, { image: 'busybox' }, {}] },
};

test('a step inherits the configuration of the service, but not its process or privileges', () => {
  const { image, user, dir, env, secrets } = BASE;
  const own = { hostAccess: {}, healthcheck: { test: ['NONE'] }, labels: { 'traefik.enable': 'false' } };
  expect(stepContainerOf(BASE, {})).toEqual({ image, user, dir, env, secrets, ...own });
});

test('a step with an image runs as the user of that image, and its variables take precedence', () => {
  const container = stepContainerOf(BASE, { image: 'busybox', env: ['A=3', 'C=4'], privileged: true });
  expect(container).toMatchObject({
    image: 'busybox',
    env: ['B=2', 'A=3', 'C=4'],
    secrets: [],
    hostAccess: { privileged: true },
  });
  expect(container.user).toBeUndefined();
});

test('a service needs the images of its steps, and pins its own for them', () => {
  expect(imagesOf(BASE)).toEqual([BASE.image, 'busybox']);
});
