import { expect, test } from 'vitest';

import { exportStack, parseStack, stackOfOne } from '@skep/compose';
import { STACK_IMAGE_LABEL, STACK_LABEL, type ServiceSpec } from '@skep/model';

import { mergeTextEdit } from './spec-merge.ts';

const file = { name: 'key', uid: '0', gid: '0', mode: 0o400 };
const DIGEST = `sha256:${'a'.repeat(64)}`;

/** A spec from `docker service create`: it has a digest, IDs, and fields that Compose lacks. */
const WEB: ServiceSpec = {
  name: 'web',
  labels: { team: 'front' },
  task: {
    container: {
      image: `nginx:1.27@${DIGEST}`,
      args: ['serve', 'A=1'],
      env: ['A=1', 'B=2', 'ODD'],
      mounts: [{ type: 'volume', source: 'data', target: '/data', volume: { labels: { keep: 'yes' } } }],
      secrets: [{ secretId: 's1', secretName: 'key', file }],
      healthcheck: { test: ['CMD-SHELL', 'true'], intervalNs: 5e9 },
    },
    networks: [{ target: 'back' }],
    forceUpdate: 3,
  },
  mode: { type: 'replicated', replicas: 2 },
  endpoint: { ports: [{ protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode: 'ingress' }] },
};

const SHOP: ServiceSpec = {
  ...WEB,
  name: 'shop_web',
  labels: {
    [STACK_LABEL]: 'shop',
    [STACK_IMAGE_LABEL]: 'nginx:1.27',
    'skep.after': '[]',
    'skep.deployed': 'abc',
  },
};

function read(spec: ServiceSpec, text: string): ServiceSpec {
  const result = parseStack({ name: stackOfOne(spec).name, text, service: spec.name });
  const [service] = result.ok ? result.stack.services : [];
  if (service === undefined) {
    throw new Error(result.diagnostics.map(({ message }) => message).join('\n'));
  }
  return service;
}

/** Returns `spec` after a user has edited its Compose file while others have changed it to `current`. */
function edit(spec: ServiceSpec, change: (text: string) => string, current = spec): unknown {
  const text = exportStack(stackOfOne(spec));
  const changed = change(text);
  return mergeTextEdit(current, { opened: read(spec, text), written: read(spec, changed) });
}

const replacing =
  (from: string, to: string) =>
  (text: string): string => {
    expect(text).toContain(from);
    return text.replace(from, to);
  };

const withContainer = (spec: ServiceSpec, container: Partial<ServiceSpec['task']['container']>) => ({
  ...spec,
  task: { ...spec.task, container: { ...spec.task.container, ...container } },
});

test.each([WEB, SHOP])('an unedited file changes nothing', (spec) => {
  expect(edit(spec, (text) => `# a remark\n${text}`)).toEqual(spec);
});

test('applies only the edited fields', () => {
  expect(edit(WEB, replacing('A=1\n      - B=2', 'A=3'))).toEqual(
    withContainer(WEB, { env: ['A=3', 'ODD'] }),
  );
  expect(edit(WEB, replacing(`nginx:1.27@${DIGEST}`, 'nginx:1.28'))).toEqual(
    withContainer(WEB, { image: 'nginx:1.28' }),
  );
  expect(edit(SHOP, replacing('nginx:1.27', 'nginx:1.28'))).toEqual({
    ...withContainer(SHOP, { image: 'nginx:1.28' }),
    labels: { ...SHOP.labels, [STACK_IMAGE_LABEL]: 'nginx:1.28' },
  });
  expect(edit(WEB, replacing('replicas: 2', 'replicas: 5'))).toEqual({
    ...WEB,
    mode: { type: 'replicated', replicas: 5 },
  });
});

test('removes a section whose lines were deleted', () => {
  const { healthcheck: _gone, ...container } = WEB.task.container;
  expect(edit(WEB, (text) => text.replace(/ {4}healthcheck:\n(?: {6}.*\n)+/, ''))).toEqual({
    ...WEB,
    task: { ...WEB.task, container },
  });
});

test('preserves concurrent changes, entry by entry', () => {
  const current = withContainer(WEB, { env: ['A=1', 'ODD', 'C=3'], args: ['serve'] });
  expect(edit(WEB, replacing('A=1\n      - B=2', 'A=3\n      - B=2'), current)).toEqual(
    withContainer(current, { env: ['A=3', 'ODD', 'C=3'] }),
  );
});
