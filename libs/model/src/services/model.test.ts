import fc from 'fast-check';
import { describe, expect, test } from 'vitest';

import { ObjectName, PayloadName } from '../base/name.ts';
import { Mount } from '../containers/container-spec.ts';
import {
  constraintSubject,
  constraintsOf,
  matchesConstraint,
  parseConstraint,
  type ConstraintSubject,
} from '../nodes/constraint.ts';
import { ServiceSpec } from './service.ts';
import { isTerminalState } from './task-state.ts';

const subject: ConstraintSubject = {
  id: 'n1',
  hostname: 'Worker-1',
  role: 'worker',
  ip: '10.0.0.1',
  os: 'linux',
  architecture: 'x86_64',
  labels: { zone: 'east' },
  engineLabels: { disk: 'ssd' },
};

describe('constraints', () => {
  test.each([
    ['node.labels.zone == east', true],
    ['node.labels.zone==West', false],
    ['node.labels.zone==East', true],
    ['node.labels.missing != x', true],
    ['node.hostname == worker-1', true],
    ['node.role!=manager', true],
    ['engine.labels.disk==ssd', true],
    ['node.platform.os==linux', true],
  ])('%s -> %s', (text, expected) => {
    const parsed = parseConstraint(text);
    expect(parsed.ok && matchesConstraint(parsed.value, subject)).toBe(expected);
  });

  test.each(['', 'zone', 'node.labels. == x', 'node.color==red', 'node.role=manager', 'node.role=='])(
    'rejects "%s"',
    (text) => {
      expect(parseConstraint(text).ok).toBe(false);
    },
  );

  test('the error names the unknown key', () => {
    const parsed = parseConstraint('node.color==red');
    expect(parsed.ok ? '' : parsed.error.message).toContain('unknown key "node.color"');
  });

  test.each(['a', 'a--b', 'a-_-b', 'a__b', 'a.b', '9a'])('accepts the object name %s', (name) => {
    expect(ObjectName.safeParse(name).success).toBe(true);
  });

  test.each(['', 'a b', ' a', 'a-', '_a', 'a..b', 'a.-b', 'a/b', 'é', 'a'.repeat(64)])(
    'rejects the object name "%s"',
    (name) => {
      expect(ObjectName.safeParse(name).success).toBe(false);
    },
  );

  test.each<[string, (text: string) => boolean]>([
    ['a constraint', (text) => parseConstraint(text).ok],
    ['the name of an object', (text) => ObjectName.safeParse(text).success],
    ['the name of a secret', (text) => PayloadName.safeParse(text).success],
  ])('rejects a very long input as %s without backtracking', (_name, isValid) => {
    const startMs = performance.now();
    for (const filler of [' ', 'a', '.', 'a.', '-', 'a-_']) {
      expect(isValid(`a${filler.repeat(200_000)}!`)).toBe(false);
    }
    // Quadratic backtracking would take half a minute.
    expect(performance.now() - startMs).toBeLessThan(5000);
  });

  test('match a stored node, and an unparsable one matches no node', () => {
    const node = constraintSubject({
      id: 'n1',
      version: 1,
      createdAtMs: 0,
      updatedAtMs: 0,
      spec: { role: 'worker', availability: 'active', labels: { zone: 'east' } },
      status: { state: 'ready', addr: '[fd00::1]:2377' },
    });
    const isMet = (...constraints: string[]): boolean =>
      constraintsOf({ constraints }).every((constraint) => matchesConstraint(constraint, node));
    expect(isMet()).toBe(true);
    expect(isMet('node.labels.zone==east', 'node.ip==fd00::1')).toBe(true);
    expect(isMet('node.labels.zone==east', 'node.role==manager')).toBe(false);
    expect(isMet('nonsense')).toBe(false);
  });

  test('parsing never throws', () => {
    fc.assert(fc.property(fc.string(), (text) => typeof parseConstraint(text).ok === 'boolean'));
  });
});

describe('task states', () => {
  test('running is the last state that is not terminal', () => {
    expect(isTerminalState('running')).toBe(false);
    expect(isTerminalState('complete')).toBe(true);
    expect(isTerminalState('orphaned')).toBe(true);
  });
});

describe('service spec', () => {
  const base = {
    name: 'web',
    task: { container: { image: 'nginx' } },
    mode: { type: 'replicated', replicas: 1 },
  };

  test('accepts a minimal spec', () => {
    expect(ServiceSpec.safeParse(base).success).toBe(true);
  });

  test.each<[string, unknown, string]>([
    ['an unknown key', { ...base, color: 'red' }, ''],
    ['a name with a space', { ...base, name: 'my web' }, 'name'],
    ['a name of 64 characters', { ...base, name: 'x'.repeat(64) }, 'name'],
    ['an empty image', { ...base, task: { container: { image: '' } } }, 'task.container.image'],
    ['negative replicas', { ...base, mode: { type: 'replicated', replicas: -1 } }, 'mode.replicas'],
    [
      'a tiny memory limit',
      { ...base, task: { ...base.task, resources: { limits: { memoryBytes: 5 } } } },
      'task.resources.limits.memoryBytes',
    ],
    [
      'port 0 as target',
      { ...base, endpoint: { ports: [{ protocol: 'tcp', targetPort: 0, publishMode: 'ingress' }] } },
      'endpoint.ports.0.targetPort',
    ],
  ])('rejects %s and names the field', (_name, spec, path) => {
    const result = ServiceSpec.safeParse(spec);
    expect(result.success).toBe(false);
    expect(result.error?.issues[0]?.path.join('.')).toBe(path);
  });

  test.each<[string, unknown]>([
    ['a bind without source', { type: 'bind', target: '/data' }],
    ['a relative target', { type: 'volume', source: 'v', target: 'data' }],
    ['a tmpfs with source', { type: 'tmpfs', source: 'x', target: '/tmp' }],
  ])('mount: rejects %s', (_name, mount) => {
    expect(Mount.safeParse(mount).success).toBe(false);
  });
});
