import { expect, test } from 'vitest';

import { architectureOf } from './architecture.ts';
import { condaComponent, debianComponent, npmComponent, sbom } from './sbom.ts';

const architecture = architectureOf('arm64');
const RELEASE = { version: '1.2.3', architecture, epoch: '86400' };
const COMPONENTS = [
  npmComponent({ name: '@scope/one', version: '1.0.0', license: '(MIT OR ISC)' }),
  condaComponent(
    { name: 'nodejs', version: '24.1.0', build: 'h1', license: 'MIT', sha256: 'ab' },
    architecture,
  ),
  debianComponent({ name: 'tini', version: '0.19.0-1+b3', license: 'see the text' }, architecture),
  condaComponent({ name: 'icu', version: '78.3', build: 'h1_2', license: 'MIT', sha256: 'cd' }, architecture),
];

test('lists each component with its package URL, license and pinned checksum', () => {
  expect(JSON.parse(sbom(RELEASE, COMPONENTS))).toMatchObject({
    metadata: { timestamp: '1970-01-02T00:00:00.000Z', component: { name: 'skep', version: '1.2.3' } },
    components: [
      {
        purl: 'pkg:conda/icu@78.3?build=h1_2&channel=conda-forge&subdir=linux-aarch64',
        hashes: [{ alg: 'SHA-256', content: 'cd' }],
      },
      { name: 'nodejs', cpe: 'cpe:2.3:a:nodejs:node.js:24.1.0:*:*:*:*:*:*:*', hashes: [{ content: 'ab' }] },
      {
        purl: 'pkg:deb/debian/tini@0.19.0-1%2Bb3?arch=arm64',
        licenses: [{ license: { name: 'see the text' } }],
      },
      { purl: 'pkg:npm/%40scope/one@1.0.0', licenses: [{ expression: '(MIT OR ISC)' }] },
    ],
  });
});

test('does not depend on the order of the components, or on duplicates', () => {
  expect(sbom(RELEASE, [...COMPONENTS.toReversed(), ...COMPONENTS])).toBe(sbom(RELEASE, COMPONENTS));
});
