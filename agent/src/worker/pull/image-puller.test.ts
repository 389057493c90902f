import { SwarmError } from '@skep/kernel';
import { pino } from 'pino';
import { expect, test } from 'vitest';

import type { ImageApi, PullResult } from '../../engine/api/image-api.ts';
import { ImagePuller } from './image-puller.ts';

const PULLED: PullResult = { digest: '', imageId: '', isNew: true, reference: '' };

/** A puller for an image that only `ada` can pull. Each service uses its name as the username. */
function aPuller(): { readonly puller: ImagePuller; readonly pulledAs: (string | undefined)[] } {
  const pulledAs: (string | undefined)[] = [];
  const images: Pick<ImageApi, 'has' | 'pull'> = {
    has: () => Promise.resolve(false),
    pull: (_reference, { credentials } = {}) => {
      pulledAs.push(credentials?.username);
      return credentials?.username === 'ada'
        ? Promise.resolve(PULLED)
        : Promise.reject(new SwarmError('unauthenticated', 'no'));
    },
  };
  const puller = new ImagePuller(images as ImageApi, {
    log: pino({ level: 'silent' }),
    nowMs: () => 0,
    getCredentials: ({ taskId, refused }) =>
      Promise.resolve(refused.length > 0 ? undefined : { id: taskId, credentials: { username: taskId } }),
  });
  return { puller, pulledAs };
}

const imageFor = (name: string) => ({ reference: 'r.example.com/web:1', taskId: name, serviceName: name });

test('deduplicates concurrent pulls of the same image', async () => {
  const { puller, pulledAs } = aPuller();
  await Promise.all([puller.ensure(imageFor('ada')), puller.ensure(imageFor('bob'))]);
  expect(pulledAs).toEqual(['ada']);
});

test('fails only the service whose credentials are rejected', async () => {
  const { puller, pulledAs } = aPuller();
  const names = ['bob', 'ada', 'bob'];
  const results = await Promise.allSettled(names.map((name) => puller.ensure(imageFor(name))));
  expect(results.map(({ status }) => status)).toEqual(['rejected', 'fulfilled', 'rejected']);
  expect(pulledAs).toEqual(['bob', undefined, 'ada']);
});

test("uses the cluster's image source, except for a local image with a digest", async () => {
  const obtained: string[] = [];
  const images: Pick<ImageApi, 'has' | 'pull'> = {
    has: (reference) => Promise.resolve(reference.startsWith('here')),
    pull: () => Promise.reject(new SwarmError('not_found', 'in no registry')),
  };
  const puller = new ImagePuller(images as ImageApi, {
    log: pino({ level: 'silent' }),
    nowMs: () => 0,
    obtain: (image) => {
      obtained.push(image);
      return Promise.resolve(PULLED);
    },
  });
  for (const reference of ['here@sha256:1', 'built@sha256:2', 'here:latest']) {
    await puller.ensure({ reference, taskId: 't', serviceName: 's' });
  }
  expect(obtained).toEqual(['built@sha256:2', 'here:latest']);
});

const DOWN = new SwarmError('unavailable', 'connection refused');
const DENIED = new SwarmError('unauthenticated', 'denied');

test.each([
  ['the registry, although the local tag is older', 'local', 'remote', 'last', 'remote'],
  ['the last revision, during an outage', 'local', DOWN, 'last', 'last'],
  ['the local tag, during an outage without an earlier revision', 'local', DOWN, undefined, 'local'],
  ['the local tag, which a user pulled with other credentials', 'local', DENIED, 'last', 'local'],
  ['nothing, for a local build', undefined, 'remote', 'last', undefined],
])('a tag resolves to the digest of %s', async (_title, local, remote, fallback, expected) => {
  const images = {
    has: () => Promise.resolve(true),
    pull: () => Promise.reject(DOWN),
    repoDigest: () => local,
    registryDigest: () => (typeof remote === 'string' ? Promise.resolve(remote) : Promise.reject(remote)),
  };
  const puller = new ImagePuller(images, { log: pino({ level: 'silent' }), nowMs: () => 0 });
  expect(await puller.resolve({ reference: 'app:1', taskId: 't1', serviceName: 'web' }, fallback)).toBe(
    expected,
  );
});
