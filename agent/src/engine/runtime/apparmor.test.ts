import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { parseProfileNames, renderDefaultProfile } from './apparmor-profile.ts';
import { AppArmor, type AppArmorFiles } from './apparmor.ts';

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skep-apparmor-'));
});

afterEach(() => {
  rmSync(directory, { recursive: true });
});

/** Fakes the kernel's AppArmor files, and a parser that marks each profile in its input as loaded. */
function host(enabled: string, loaded: readonly string[], parser?: string): AppArmorFiles {
  const file = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const profiles = file('profiles', loaded.map((name) => `${name} (enforce)\n`).join(''));
  const script = file(
    'parser',
    `#!/bin/sh\n${parser ?? `sed -n 's/^profile \\(\\S*\\).*/\\1 (enforce)/p' >> ${profiles}`}\n`,
  );
  chmodSync(script, 0o755);
  return {
    enabled: file('enabled', enabled),
    profiles,
    ownLabel: file('current', '/usr/bin/node (complain)\n'),
    parser: script,
  };
}

const plain = { requested: undefined, isPrivileged: false };

test('loads the default profile, and reloads it after it was removed', () => {
  const files = host('Y\n', ['docker-default', '/usr/bin/man']);
  const appArmor = new AppArmor(files);
  expect(parseProfileNames(readFileSync(files.profiles, 'utf8'))).toContain('skep-default');
  writeFileSync(files.profiles, '');
  appArmor.ensureLoaded(appArmor.nameOf(plain));
  expect(readFileSync(files.profiles, 'utf8')).toBe('skep-default (enforce)\n');
});

test('selects the profile from the security options', () => {
  const appArmor = new AppArmor(host('Y\n', ['docker-default', 'mine']));
  const nameOf = (requested?: string, isPrivileged = false): string | undefined =>
    appArmor.nameOf({ requested, isPrivileged });
  expect([nameOf(), nameOf('runtime/default'), nameOf('unconfined'), nameOf(undefined, true)]).toEqual([
    'skep-default',
    'skep-default',
    'unconfined',
    'unconfined',
  ]);
  expect([nameOf('mine'), nameOf('mine', true), nameOf('docker-default')]).toEqual([
    'mine',
    'mine',
    'docker-default',
  ]);
  expect(() => appArmor.requireProfile({ ...plain, requested: 'other' })).toThrow(
    '--security-opt apparmor=other: profile not found on this host; load it with apparmor_parser --replace',
  );
});

test('applies no profile and rejects a custom one when AppArmor is disabled', () => {
  const files = host('N\n', [], 'exit 1');
  const appArmor = new AppArmor(files);
  expect(appArmor.fault).toBeUndefined();
  for (const requested of [undefined, 'unconfined', 'docker-default']) {
    appArmor.requireProfile({ ...plain, requested });
    expect(appArmor.nameOf({ ...plain, requested })).toBeUndefined();
  }
  expect(() => appArmor.requireProfile({ ...plain, requested: 'mine' })).toThrow(
    '--security-opt apparmor=mine: AppArmor is not enabled on this host',
  );
  expect(new AppArmor({ ...files, enabled: join(directory, 'none') }).isEnabled).toBe(false);
});

test('reports why the default profile is unavailable, and runs containers without it', () => {
  const files = host('Y\n', []);
  const failingParser = join(directory, 'refusing');
  writeFileSync(failingParser, '#!/bin/sh\ncat > /dev/null; echo "Access denied" >&2; exit 1\n', {
    mode: 0o755,
  });
  for (const [change, remedy] of [
    [{ parser: undefined }, 'apt install apparmor'],
    [{ profiles: join(directory, 'none') }, 'mount securityfs on /sys/kernel/security'],
    [{ parser: failingParser }, `${failingParser} failed to load it (Access denied)`],
  ] as const) {
    const appArmor = new AppArmor({ ...files, ...change });
    expect(appArmor.fault).toBe(
      `AppArmor is enabled, but containers run without the profile skep-default: ${remedy}`,
    );
    expect(appArmor.nameOf(plain)).toBeUndefined();
  }
});

test('fails a start if the default profile was removed and cannot be reloaded', () => {
  const files = host('Y\n', []);
  const appArmor = new AppArmor(files);
  writeFileSync(files.profiles, '');
  writeFileSync(files.parser ?? '', '#!/bin/sh\ncat > /dev/null; echo "Access denied" >&2; exit 1\n');
  expect(() => {
    appArmor.ensureLoaded('skep-default');
  }).toThrow(/has been removed from this host: .*\(Access denied\); or run .* apparmor=unconfined/);
});

test("allows signals from the agent's own profile", () => {
  expect(renderDefaultProfile('/usr/bin/node')).toContain('signal (receive) peer=/usr/bin/node,');
  expect(renderDefaultProfile('unconfined').match(/peer=unconfined/g)).toHaveLength(1);
  expect(renderDefaultProfile('a b, capability')).not.toContain('a b');
});
