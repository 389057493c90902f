import { beforeAll, describe, expect, test } from 'vitest';

import * as today from '@skep/contract';

import { buildRelease } from './release-build.ts';
import { loadContract, type ReleasedContract } from './released-contract.ts';
import { RELEASES } from './releases.ts';
import { findRejected } from './schema-diff.ts';

const ENDPOINTS: Readonly<Record<string, today.Endpoint>> = today.ENDPOINTS;
const FRAMES = [
  'StreamClientFrame',
  'LogsClientFrame',
  'ExecClientFrame',
  'RunStartFrame',
  'PortForwardStartFrame',
] as const;

/** Returns the values that the current manager can send and the release rejects, and the reverse. */
function findIncompatibilities(released: ReleasedContract): string[] {
  const label = (name: string, found: readonly string[]): string[] => found.map((line) => name + line);
  const operations = Object.entries(released.ENDPOINTS).flatMap(([name, old]) => {
    const current = ENDPOINTS[name];
    if (current === undefined) {
      return [`${name}: removed`];
    }
    return [
      ...(['method', 'path', 'status'] as const)
        .filter((key) => current[key] !== old[key])
        .map((key) => `${name}: ${key}`),
      ...(['params', 'query', 'body'] as const).flatMap((part) =>
        label(`${name} ${part}`, findRejected(old[part], current[part], { io: 'input' })),
      ),
      ...label(`${name} response`, findRejected(current.response, old.response, { io: 'output' })),
    ];
  });
  const frames = FRAMES.flatMap((name) => {
    const old = released[name];
    return old === undefined ? [] : label(name, findRejected(old, today[name], { io: 'input' }));
  });
  // Released clients do not ignore unknown keys in the field errors of a problem document.
  const problem = label('Problem', findRejected(today.Problem, released.Problem, { io: 'input' }));
  return [...operations, ...frames, ...problem];
}

describe.each(RELEASES)('the schemas of $version', (release) => {
  let released: ReleasedContract;

  beforeAll(async () => {
    released = loadContract(await buildRelease(release));
  });

  test('match the current requests, responses and errors, except for the known differences', () => {
    const found = findIncompatibilities(released);
    const patterns = release.knownDifferences.map(({ pattern }) => pattern);
    expect(found.filter((line) => !patterns.some((pattern) => pattern.test(line)))).toEqual([]);
    const unused = patterns.filter((pattern) => !found.some((line) => pattern.test(line)));
    expect(unused, 'known differences that no longer exist').toEqual([]);
  });

  test('include every permission that a client gets without stating its version', () => {
    expect(released.PERMISSIONS).toEqual(expect.arrayContaining([...today.BASE_PERMISSIONS]));
  });
});
