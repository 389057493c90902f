import { expect, test } from 'vitest';

import { parseStack } from '../parse-stack.ts';

test('a service is a one-shot candidate unless the file shows that it is long-running', () => {
  const text = `services:
  always: { image: app, restart: always }
  swarm: { image: app, deploy: { replicas: 1 } }
  migrate: { image: app }
  published: { image: app, ports: ['80:80'] }
  checked: { image: app, healthcheck: { test: 'true' } }
  unchecked: { image: app, healthcheck: { disable: true } }
`;
  expect(parseStack({ name: 'shop', text })).toMatchObject({
    stack: { oneShotCandidates: ['shop_migrate', 'shop_unchecked'] },
  });
});
