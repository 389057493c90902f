import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { CHECKS } from '@skep/health';

import { FAULTS } from './faults.ts';

const ROOT = join(import.meta.dirname, '../../..');

/** These do no work that a user has requested. The check `controllers` reports them if their passes keep failing. */
const HOUSEKEEPING = [
  'AuditChainStarter',
  'HealthMonitor',
  'LeadershipTakeover',
  'RetentionPruner',
  'ScratchCollector',
  'UsageReplicator',
  'UsageSampler',
];

test('every check has a fault that health.spec.ts causes on a real cluster', () => {
  expect(new Set(FAULTS.map(({ check }) => check))).toEqual(new Set(Object.keys(CHECKS)));
});

test('every controller has a check', () => {
  const controllers = globSync('{libs/controlplane,apps/manager}/src/**/*.ts', { cwd: ROOT })
    .filter((path) => !/test/.test(path))
    .flatMap((path) => [
      ...readFileSync(join(ROOT, path), 'utf8').matchAll(/class (\w+)[^{]*implements[^{]*\bController\b/g),
    ])
    .map(([, name]) => name);
  const covered = FAULTS.flatMap((fault) => fault.controllers ?? []);
  expect([...covered, ...HOUSEKEEPING].sort()).toEqual(['ControlLoops', ...controllers].sort());
});

test.each(['en', 'fr'])('the console has a name for every check in %s', (language) => {
  const text = readFileSync(join(ROOT, `apps/console/messages/${language}/shell.json`), 'utf8');
  const { health } = JSON.parse(text) as { health: { names: object } };
  expect(Object.keys(health.names)).toEqual(expect.arrayContaining(Object.keys(CHECKS)));
});
