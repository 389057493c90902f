import { SwarmError, unwrap } from '@skep/kernel';
import { parseReference } from '@skep/oci';
import { expect, test } from 'vitest';

import {
  isOnlyOnNodes,
  isOnlyInOtherRepositories,
  shouldTryPeers,
  fetchedImageNames,
} from './shared-image.ts';

const manifest = `sha256:${'a'.repeat(64)}`;
const index = `sha256:${'b'.repeat(64)}`;
const APP = 'docker.io/library/app';
const parse = (text: string) => unwrap(parseReference(text));

test.each([
  ['a tag', 'app:1', [], [{ name: `${APP}:1`, digest: manifest }]],
  [
    'a tag of a registry',
    'app:1',
    [`${APP}@${index}`, `docker.io/library/other@${index}`],
    [
      { name: `${APP}:1`, digest: manifest },
      { name: `${APP}@${index}`, digest: index },
    ],
  ],
  [
    'its own manifest, in no registry',
    `app:1@${manifest}`,
    [],
    [{ name: `${APP}@${manifest}`, digest: manifest, isLocal: true }],
  ],
  [
    'its own manifest, as in a registry',
    `app@${manifest}`,
    [`${APP}@${manifest}`],
    [{ name: `${APP}@${manifest}`, digest: manifest }],
  ],
  ['an index, which only registries have', `app@${index}`, [], [{ name: `${APP}@${index}`, digest: index }]],
])('names an image that was fetched from a node by %s', (_, text, registryNames, expected) => {
  expect(fetchedImageNames(parse(text), manifest, registryNames)).toEqual(expected);
});

test.each([
  [new SwarmError('not_found', ''), {}, true],
  [new SwarmError('unavailable', ''), { platform: 'linux/amd64' }, true],
  [new SwarmError('permission_denied', ''), {}, true],
  [new SwarmError('not_found', ''), { platform: 'linux/arm64' }, false],
  [new SwarmError('not_found', ''), { isRegistryOnly: true }, false],
  [new SwarmError('cancelled', ''), {}, false],
  [new SwarmError('resource_exhausted', '', { details: { noSpace: true } }), {}, false],
  [new Error('a fault of ours'), {}, false],
])('falls back to other nodes after %s in a pull with %j: %s', (error, options, expected) => {
  expect(shouldTryPeers(error, options, { os: 'linux', architecture: 'amd64' })).toBe(expected);
});

test('classifies an image by its repository names', () => {
  expect(isOnlyOnNodes(parse('app'), [`${APP}@${index}`])).toBe(false);
  expect(isOnlyOnNodes(parse('app'), [`docker.io/library/app2@${index}`])).toBe(true);
  expect(isOnlyInOtherRepositories(parse(`app@${manifest}`), ['docker.io/library/other:1'])).toBe(true);
  expect(isOnlyInOtherRepositories(parse(`app@${manifest}`), [`${APP}:1`])).toBe(false);
  expect(isOnlyInOtherRepositories(parse(`app@${manifest}`), [])).toBe(false);
  expect(isOnlyInOtherRepositories(parse('app'), ['docker.io/library/other:1'])).toBe(false);
});
