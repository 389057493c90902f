import { execFileSync } from 'node:child_process';

import { expect, test } from 'vitest';

import { declaredLabelOf } from './labels.ts';
import { ALL_SETTINGS, INTERNAL_LABELS } from './registry.ts';

/** The names that start with `skep.`, but that users cannot set as a label. */
const OTHER_NAMES = [
  // Engine labels, which agents report.
  /^skep\.(host-((ipv6-)?addresses|networks)|image-port|ipv6-disabled|local-subnets|node-ports|session-level|upgrade|wireguard(-problem)?)$/,
  // Files, systemd units and host names.
  /^skep\.(asc|deb|tar|token|sock|socket|service|slice|example|test)(\.|$)/,
  // Keys in the browser's storage, and fields of image configurations.
  /^skep\.(dock|draft-(journal|secrets)|managers|preferences|project|recent|reloaded|sso|build)(\.|$)/,
];

test('the source code and the manual use only declared labels', () => {
  const paths = [
    'agent',
    'apps',
    'libs',
    'docs/*.md',
    ':!*test.ts*',
    ':!*.spec.ts',
    ':!*/testdata/*',
    ':!*/bench/*',
    ':!docs/settings.md',
  ];
  const found = execFileSync(
    'git',
    ['grep', '--untracked', '-IoE', '[ \'"`=]skep\\.[a-z][A-Za-z0-9.-]*', '--', ...paths],
    {
      cwd: new URL('../../../../', import.meta.url),
      encoding: 'utf8',
    },
  )
    .trim()
    .split('\n');
  const declared = [...ALL_SETTINGS.keys(), ...INTERNAL_LABELS];
  const undeclared = found.filter((line) => {
    const name = declaredLabelOf(line.slice(line.indexOf(':') + 2).replace(/\.[A-Z]*$/, ''));
    // A prefix such as `skep.backup` counts as declared.
    return (
      !declared.some((label) => `${label}.`.startsWith(`${name}.`)) &&
      !OTHER_NAMES.some((other) => other.test(name))
    );
  });
  expect(found.length).toBeGreaterThan(ALL_SETTINGS.size);
  expect(undeclared, 'see docs/internals/checklists/new-setting.md').toEqual([]);
});
