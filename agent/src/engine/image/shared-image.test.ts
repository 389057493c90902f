import { SwarmError, unwrap } from '@skep/kernel';
import { parseReference } from '@skep/oci';
import { expect, test } from 'vitest';

import { isOfNodesOnly, isOfOthers, mayNodesHelp, namesOfFetched } from './shared-image.ts';

const own = `sha256:${'a'.repeat(64)}`;
const index = `sha256:${'b'.repeat(64)}`;
const APP = 'docker.io/library/app';
const asked = (text: string) => unwrap(parseReference(text));

test.each([
  ['a tag', 'app:1', [], [{ name: `${APP}:1`, digest: own }]],
  [
    'a tag of a registry',
    'app:1',
    [`${APP}@${index}`, `docker.io/library/other@${index}`],
    [
      { name: `${APP}:1`, digest: own },
      { name: `${APP}@${index}`, digest: index },
    ],
  ],
  [
    'its own manifest, in no registry',
    `app:1@${own}`,
    [],
    [{ name: `${APP}@${own}`, digest: own, isLocal: true }],
  ],
  [
    'its own manifest, as in a registry',
    `app@${own}`,
    [`${APP}@${own}`],
    [{ name: `${APP}@${own}`, digest: own }],
  ],
  ['an index, which only registries have', `app@${index}`, [], [{ name: `${APP}@${index}`, digest: index }]],
])('names an image that was fetched from a node by %s', (_, text, registryNames, expected) => {
  expect(namesOfFetched(asked(text), own, registryNames)).toEqual(expected);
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
])('falls back to other nodes after %s in a pull with %j: %s', (error, wish, expected) => {
  expect(mayNodesHelp(error, wish, { os: 'linux', architecture: 'amd64' })).toBe(expected);
});

test('classifies an image by its repository names', () => {
  expect(isOfNodesOnly(asked('app'), [`${APP}@${index}`])).toBe(false);
  expect(isOfNodesOnly(asked('app'), [`docker.io/library/app2@${index}`])).toBe(true);
  expect(isOfOthers(asked(`app@${own}`), ['docker.io/library/other:1'])).toBe(true);
  expect(isOfOthers(asked(`app@${own}`), [`${APP}:1`])).toBe(false);
  expect(isOfOthers(asked(`app@${own}`), [])).toBe(false);
  expect(isOfOthers(asked('app'), ['docker.io/library/other:1'])).toBe(false);
});
