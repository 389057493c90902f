import { expect, test } from 'vitest';

import { STACK_IMAGE_LABEL, type ServiceSpec } from '@skep/model';

import { followedVersion, highestVersion, versionRangeProblem } from './version-range.ts';

const TAGS = [
  ...['latest', '1', '1.4', '1.10', '1.4.1', '1.4.2', '1.4.10', '1.9.0', '1.10.0', '2.0.0', '1.11.0-rc1'],
  ...['v1.4.3', 'v1.12.0', '1.4.3-alpine', '1.5.0-alpine', '1.6.0-alpine3.20', '1.2.3.4', '24.04', '24.10'],
];

test.each([
  ['app:1.4.2', '^1.4', 'app:1.10.0'],
  ['app:1.4.2@sha256:1', '~1.4.2', 'app:1.4.10'],
  ['host:5000/app:1.4.2', '*', 'host:5000/app:2.0.0'],
  ['app:1.4.2', '>=1.4 <1.10', 'app:1.9.0'],
  ['app:1.4', '1.x', 'app:1.10'],
  ['app:v1.4.0', '^1', 'app:v1.12.0'],
  ['app:1.4.2-alpine', '^1', 'app:1.5.0-alpine'],
  ['app:24.04', '24.x', 'app:24.10'],
  ['app:1.4.2', '^2', 'app:2.0.0'],
  // The registry has deleted the tag, or has only lower ones.
  ['app:1.20.0', '^1', 'app:1.20.0'],
  ['app:2.0.0', '^1', undefined],
  ['app:1.4.2', '^3', undefined],
  ['app:latest', '*', undefined],
])('%s with the range %s follows %s', (image, range, expected) => {
  expect(highestVersion(image, range, TAGS)).toBe(expected);
  expect(highestVersion(image, range, TAGS.toReversed())).toBe(expected);
});

test.each([
  ['app:1.4', 'newest', 'is not a version range'],
  ['app', '^1', 'the tag of app is not a version'],
  ['host:5000/app', '^1', 'is not a version such as'],
  ['app@sha256:1', '^1', 'is not a version such as'],
])('rejects %s with the range %s', (image, range, message) => {
  expect(versionRangeProblem(image, range)).toContain(message);
});

const specOf = (declared: string, image = declared, range = '^1'): ServiceSpec => ({
  name: 'web',
  labels: { [STACK_IMAGE_LABEL]: declared, 'skep.image.range': range },
  mode: { type: 'global' },
  task: { container: { image } },
});

test.each([
  ['keeps a followed version', 'app:1.5.0@sha256:5', specOf('app:1.4.0'), 'app:1.5.0@sha256:5'],
  ['applies a new tag of the file', 'app:1.5.0@sha256:5', specOf('app:1.4.1'), undefined],
  ['applies a narrower range', 'app:1.5.0@sha256:5', specOf('app:1.4.0', 'app:1.4.0', '~1.4'), undefined],
  ['reverts a lower version', 'app:1.3.0', specOf('app:1.4.0'), undefined],
  ['reverts another repository', 'other:1.5.0', specOf('app:1.4.0'), undefined],
])('a deploy %s', (_title, running, file, expected) => {
  expect(followedVersion(specOf('app:1.4.0', running), file)).toBe(expected);
});
