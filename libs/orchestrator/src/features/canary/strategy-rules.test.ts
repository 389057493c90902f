import { isSwarmError } from '@skep/kernel';
import type { ServiceSpec } from '@skep/model';
import { expect, test } from 'vitest';

import { aSpec } from '../../testing/test-store.ts';
import { assertSleep, assertUpdateStrategy } from './strategy-rules.ts';

const [STRATEGY, STEPS, KEEP, TEST_DOMAIN] = [
  'skep.update.strategy',
  'skep.update.steps',
  'skep.update.keep',
  'skep.update.test-domain',
] as const;
const [SLEEP, TIMEOUT] = ['skep.sleep', 'skep.sleep.timeout'] as const;
const DOMAIN = { 'skep.domain': 'web.example', 'skep.domain.port': '80' };
const CANARY = { ...DOMAIN, [STRATEGY]: 'canary' };
const SLEEPY = { ...DOMAIN, [SLEEP]: '5m' };
const PASSTHROUGH = { 'skep.domain.protocol': 'passthrough' };
const GLOBAL = { mode: { type: 'global' } } as const;
const SIDECAR = { task: { container: { image: 'app' }, networks: [{ target: 'service:api' }] } };

const container = (fields: Partial<ServiceSpec['task']['container']>): Partial<ServiceSpec> => ({
  task: { container: { image: 'app', ...fields } },
});
const port = (publishMode: 'host' | 'ingress'): Partial<ServiceSpec> => ({
  endpoint: { ports: [{ protocol: 'tcp', targetPort: 80, publishedPort: 8080, publishMode }] },
});

function errorOf(spec: ServiceSpec): unknown {
  try {
    assertUpdateStrategy(spec);
    assertSleep(spec);
    return undefined;
  } catch (error) {
    return isSwarmError(error) ? { code: error.code, message: error.message, fields: error.fields } : error;
  }
}

test.each<[string, string, Record<string, string>, Partial<ServiceSpec>?]>([
  [STEPS, 'unless skep.update.strategy is canary;', { ...DOMAIN, [STEPS]: '10' }],
  [STEPS, 'unless skep.update.strategy is canary;', { ...DOMAIN, [STRATEGY]: 'blue-green', [STEPS]: '10' }],
  [KEEP, 'is canary or blue-green', { ...DOMAIN, [KEEP]: '1m' }],
  [STRATEGY, 'the mode is global', CANARY, GLOBAL],
  [STRATEGY, 'a sidecar follows its target', CANARY, SIDECAR],
  [STRATEGY, 'TLS passthrough', { ...CANARY, ...PASSTHROUGH }],
  [STRATEGY, 'needs a domain', { [STRATEGY]: 'canary' }],
  [STRATEGY, 'stop-first', CANARY, { update: { order: 'stop-first' } }],
  [
    STRATEGY,
    'write to a volume',
    CANARY,
    container({ mounts: [{ type: 'volume', source: 'data', target: '/data' }] }),
  ],
  [STRATEGY, 'by its slot', CANARY, container({ hostname: 'web{{.Task.Slot}}' })],
  [STRATEGY, 'host mode', CANARY, port('host')],
  [TEST_DOMAIN, 'is not a domain of the service', { ...CANARY, [TEST_DOMAIN]: 'next.example' }],
  [TEST_DOMAIN, 'is the only domain', { ...CANARY, [TEST_DOMAIN]: 'web.example' }],
  [TIMEOUT, 'no effect without skep.sleep', { ...DOMAIN, [TIMEOUT]: '1m' }],
  [SLEEP, 'published port', SLEEPY, port('ingress')],
  [SLEEP, 'the mode is global', SLEEPY, GLOBAL],
  [SLEEP, 'a sidecar follows its target', SLEEPY, SIDECAR],
  [SLEEP, 'TLS passthrough', { ...SLEEPY, ...PASSTHROUGH }],
  [SLEEP, 'only a request to a domain', { [SLEEP]: '5m' }],
])('rejects %s: %s', (label, text, labels, changes = {}) => {
  expect(errorOf(aSpec('web', { labels, ...changes }))).toEqual({
    code: 'invalid_argument',
    message: expect.stringContaining(text) as string,
    fields: [expect.objectContaining({ path: `labels.${label}` })],
  });
});

test.each<[string, Record<string, string>, Partial<ServiceSpec>?]>([
  ['a canary with a port in the routing mesh', CANARY, port('ingress')],
  [
    'a separate test domain',
    { ...CANARY, 'skep.domain': 'web.example,next.example', [TEST_DOMAIN]: 'next.example' },
  ],
  ['the settings of a strategy that is turned off', { [STRATEGY]: 'rolling', [STEPS]: '10' }],
  ['a sleeper without a domain in a stack', { [SLEEP]: '5m', 'com.docker.stack.namespace': 'shop' }],
  ['sleep that is turned off', { [SLEEP]: 'off' }, GLOBAL],
])('accepts %s', (_, labels, changes = {}) => {
  expect(errorOf(aSpec('web', { labels, ...changes }))).toBeUndefined();
});
