import { beforeAll, expect, test } from 'vitest';

import * as today from '@skep/contract';
import type { UserRole } from '@skep/model';

import { buildRelease } from './release-build.ts';
import { loadContract, type ReleasedContract } from './released-contract.ts';
import { PREVIOUS } from './releases.ts';
import { findRejected } from './schema-diff.ts';

const ENDPOINTS: Readonly<Record<string, today.Endpoint>> = today.ENDPOINTS;
const SOCKETS: ReleasedContract['SOCKETS'] = today.SOCKETS;
const FRAMES = [
  'StreamClientFrame',
  'LogsClientFrame',
  'ExecClientFrame',
  'RunStartFrame',
  'PortForwardStartFrame',
] as const;

interface KnownDifference {
  /** Matches findings such as `getMe response.permissions[]: enum`. */
  readonly pattern: RegExp;
  readonly reason: string;
}

/** The differences that are accepted. The changelog lists each one that can affect a program. */
const KNOWN_DIFFERENCES: readonly KnownDifference[] = [
  {
    pattern: /^getBackupSchedule response\.problems\[\]\.kind: enum$/,
    reason: 'the new kind `local`; the client of the release returns unknown enum values unchanged',
  },
];

/** Returns the values that the current manager can send and the release rejects, and the reverse. */
function findIncompatibilities(released: ReleasedContract): string[] {
  const label = (name: string, found: readonly string[]): string[] => found.map((line) => name + line);
  const operations = Object.entries(released.ENDPOINTS).flatMap(([name, old]) => {
    const current = ENDPOINTS[name];
    if (current === undefined) {
      return [`${name}: removed`];
    }
    return [
      ...(['method', 'path', 'status', 'access'] as const)
        .filter((key) => current[key] !== old[key])
        .map((key) => `${name}: ${key}`),
      ...(['params', 'query', 'body'] as const).flatMap((part) =>
        label(`${name} ${part}`, findRejected(old[part], current[part], { io: 'input' })),
      ),
      ...label(`${name} response`, findRejected(current.response, old.response, { io: 'output' })),
    ];
  });
  const sockets = Object.entries(released.SOCKETS).flatMap(([name, old]) =>
    (['path', 'access'] as const)
      .filter((key) => SOCKETS[name]?.[key] !== old[key])
      .map((key) => `${name}: ${key}`),
  );
  const frames = FRAMES.flatMap((name) =>
    label(name, findRejected(released[name], today[name], { io: 'input' })),
  );
  // Released clients do not ignore unknown keys in the field errors of a problem document.
  const problem = label('Problem', findRejected(today.Problem, released.Problem, { io: 'input' }));
  return [...operations, ...sockets, ...frames, ...problem];
}

let released: ReleasedContract;

beforeAll(async () => {
  released = loadContract(await buildRelease(PREVIOUS));
});

test('the schemas of the previous release match the current ones, except for the known differences', () => {
  const found = findIncompatibilities(released);
  const patterns = KNOWN_DIFFERENCES.map(({ pattern }) => pattern);
  expect(found.filter((line) => !patterns.some((pattern) => pattern.test(line)))).toEqual([]);
  const unused = patterns.filter((pattern) => !found.some((line) => pattern.test(line)));
  expect(unused, 'known differences that no longer exist').toEqual([]);
});

test('each role keeps the permissions that it had in the previous release', () => {
  for (const role of Object.keys(released.ROLE_PERMISSIONS) as UserRole[]) {
    expect(today.ROLE_PERMISSIONS[role], role).toEqual(
      expect.arrayContaining([...released.ROLE_PERMISSIONS[role]]),
    );
  }
});
