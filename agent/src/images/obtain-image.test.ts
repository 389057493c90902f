import { SwarmError } from '@skep/kernel';
import type { RpcRequest, RpcResponse } from '@skep/wire';
import { expect, test } from 'vitest';

import { obtainImage } from './obtain-image.ts';

const MANIFEST = `sha256:${'a'.repeat(64)}`;
const nodes = (...ids: readonly string[]): RpcResponse<'findImage'> => ({
  t: 'nodes',
  manifest: MANIFEST,
  sources: ids.map((nodeId) => ({ nodeId, addr: `${nodeId}:7946` })),
});
const REGISTRY: RpcResponse<'findImage'> = { t: 'registry' };
const MISSING = new SwarmError('not_found', 'no such manifest');
const PRIVATE = new SwarmError('unauthenticated', 'log in', { details: { reason: 'image.login' } });
const GONE = new SwarmError('not_found', 'no node has it any more', { details: { reason: 'image.gone' } });
const FULL = new SwarmError('resource_exhausted', 'no space left', { details: { noSpace: true } });

interface Scenario {
  /** The leader's responses in order. After the last, it is unreachable. */
  readonly responses: readonly (RpcResponse<'findImage'> | SwarmError | undefined)[];
  readonly broken?: readonly string[];
  readonly registry?: SwarmError;
  readonly disk?: SwarmError;
  readonly image?: string;
}

/** Returns the steps taken and the outcome. */
async function run({
  responses,
  broken = [],
  registry,
  disk,
  image = 'app',
}: Scenario): Promise<readonly string[]> {
  const steps: string[] = [];
  const remaining = [...responses];
  const outcome = await obtainImage(image, {
    locate: (request: RpcRequest<'findImage'>) => {
      const failed = [...request.failedNodes, ...(request.hasRegistryFailed ? ['registry'] : [])];
      steps.push(failed.length === 0 ? 'ask' : `ask without ${failed.join()}`);
      const response = remaining.shift();
      return response instanceof SwarmError ? Promise.reject(response) : Promise.resolve(response);
    },
    fetch: (_manifest, sources, failed) => {
      const ids = sources.map(({ nodeId }) => nodeId);
      steps.push(`fetch from ${ids.join()}`);
      ids.filter((id) => broken.includes(id)).forEach(failed);
      return disk !== undefined
        ? Promise.reject(disk)
        : ids.every((id) => broken.includes(id))
          ? Promise.reject(new SwarmError('unavailable', 'no node gives it'))
          : Promise.resolve('fetched');
    },
    pull: () => {
      steps.push('pull');
      return registry === undefined ? Promise.resolve('pulled') : Promise.reject(registry);
    },
    pause: (durationMs) => {
      steps.push(`wait ${String(durationMs)}`);
      return Promise.resolve();
    },
  }).catch((error: unknown) => (error instanceof Error ? error.message : ''));
  return [...steps, outcome];
}

test.each<[string, Scenario, readonly string[]]>([
  [
    'pulls from the nodes that have the image',
    { responses: [nodes('a', 'b')] },
    ['ask', 'fetch from a,b', 'fetched'],
  ],
  ['uses the registry without a leader', { responses: [] }, ['ask', 'pull', 'pulled']],
  ['uses the registry when it gets the pull lease', { responses: [REGISTRY] }, ['ask', 'pull', 'pulled']],
  [
    'waits while another node holds the pull lease',
    { responses: [{ t: 'wait', afterMs: 500 }, nodes('a')] },
    ['ask', 'wait 500', 'ask', 'fetch from a', 'fetched'],
  ],
  [
    'tries other nodes after a failure',
    { responses: [nodes('a', 'b'), nodes('b', 'c')], broken: ['a', 'b'] },
    ['ask', 'fetch from a,b', 'ask without a,b', 'fetch from c', 'fetched'],
  ],
  [
    'uses the registry if the leader names only failed nodes',
    { responses: [nodes('a'), nodes('a')], broken: ['a'] },
    ['ask', 'fetch from a', 'ask without a', 'pull', 'pulled'],
  ],
  [
    'falls back to a node if the registry fails',
    { responses: [REGISTRY, nodes('a')], registry: MISSING },
    ['ask', 'pull', 'ask without registry', 'fetch from a', 'fetched'],
  ],
  [
    'returns the registry error if no source has the image',
    { responses: [REGISTRY, REGISTRY], registry: MISSING },
    ['ask', 'pull', 'ask without registry', 'no such manifest'],
  ],
  [
    'returns the registry error if the leader is lost',
    { responses: [REGISTRY, undefined], registry: MISSING },
    ['ask', 'pull', 'ask without registry', 'no such manifest'],
  ],
  [
    'returns the leader error for a digest that only lost nodes had',
    { image: `app@${MANIFEST}`, responses: [REGISTRY, GONE], registry: MISSING },
    ['ask', 'pull', 'ask without registry', 'no node has it any more'],
  ],
  [
    'returns the registry error for an unknown tag',
    { responses: [REGISTRY, GONE], registry: MISSING },
    ['ask', 'pull', 'ask without registry', 'no such manifest'],
  ],
  [
    'returns an authentication error of the registry',
    { responses: [REGISTRY, GONE], registry: PRIVATE },
    ['ask', 'pull', 'ask without registry', 'log in'],
  ],
  [
    'stops if the local disk is full',
    { responses: [nodes('a')], disk: FULL },
    ['ask', 'fetch from a', 'no space left'],
  ],
])('%s', async (_, scenario, expected) => {
  expect(await run(scenario)).toEqual(expected);
});
