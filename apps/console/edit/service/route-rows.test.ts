import { describe, expect, test } from 'vitest';

import type { ServiceSpec } from '@skep/model';

import { diffPatch } from '../changes/patch.ts';
import { fieldOfPath, routeLabelOfPath } from './field-paths.ts';
import { fromSpec } from './form-from-spec.ts';
import { toSpec } from './form-to-spec.ts';
import { rebaseForm } from './rebase-form.ts';
import {
  defaultPortOf,
  locateLabel,
  newRoute,
  routeErrorOf,
  withValue,
  type RouteRow,
} from './route-rows.ts';
import type { ServiceForm } from './service-form.ts';

const row = (name: string, values: RouteRow['values']): RouteRow => ({ name, values });

function formOf(labels: Record<string, string>): ServiceForm {
  const spec: ServiceSpec = {
    name: 'web',
    labels,
    task: { container: { image: 'nginx' } },
    mode: { type: 'global' },
  };
  return fromSpec(spec, (name) => name);
}

describe('routes and labels', () => {
  const LABELS = {
    'skep.domain-api.sticky': 'true',
    'skep.domain-api': 'a.test/api',
    'skep.domain': 'a.test, b.test',
    'skep.domain.port': '8080',
    'skep.domains': 'unrelated',
  };

  test('each label is in one part of the form, and returns to the spec unchanged', () => {
    const form = formOf(LABELS);
    expect(form.routes).toEqual([
      row('', { domains: 'a.test, b.test', port: '8080' }),
      row('api', { domains: 'a.test/api', sticky: 'true' }),
    ]);
    expect(form.labels).toBe('skep.domains=unrelated');
    expect(toSpec(form)).toMatchObject({ spec: { labels: LABELS }, errors: [] });
  });

  test('removing a route removes only its labels', () => {
    const form = formOf(LABELS);
    const patch = diffPatch(toSpec(form).spec, toSpec({ ...form, routes: form.routes.slice(0, 1) }).spec);
    expect(patch).toEqual({ labels: { 'skep.domain-api': null, 'skep.domain-api.sticky': null } });
  });

  test.each(['skep.domain.prot', 'skep.domain-', 'skep.domain.port'])(
    'the unusable label %s stays in the labels, where it is reported and can be removed',
    (label) => {
      const form = formOf({ 'skep.domain': 'a.test', [label]: label.endsWith('port') ? '' : 'x' });
      expect(toSpec(form).errors).toEqual([{ field: 'labels', code: 'routeLabel', detail: label }]);
      const patch = diffPatch(toSpec(form).spec, toSpec({ ...form, labels: '' }).spec);
      expect(patch).toEqual({ labels: { [label]: null } });
    },
  );

  test('an empty row adds no label', () => {
    const { spec, errors } = toSpec({ ...formOf({}), routes: [row('', {}), row('2', { domains: ' ' })] });
    expect([spec.labels, errors]).toEqual([undefined, []]);
  });

  test('concurrent changes to different routes are merged', () => {
    const theirs = formOf({ ...LABELS, 'skep.domain.port': '9090' });
    const mine = formOf({ ...LABELS, 'skep.domain-api': 'a.test/v2' });
    const { value, conflicts } = rebaseForm(formOf(LABELS), theirs, mine);
    expect(conflicts).toEqual([]);
    expect(toSpec(value).spec.labels).toEqual({
      ...LABELS,
      'skep.domain.port': '9090',
      'skep.domain-api': 'a.test/v2',
    });
  });
});

describe('errors', () => {
  const A = { domains: 'a.test' };

  test.each([
    [[row('A', A)], 'routeName'],
    [[row('a.port', A)], 'routeName'],
    [[row('x', A), row('x ', { domains: 'b.test' })], 'routeTwice'],
    [[row('', { port: '80' })], 'routeDomain'],
    [[row('', A), row('2', A)], 'route'],
  ])('%j is rejected with %s', (rows, code) => {
    expect(routeErrorOf(rows)?.code).toBe(code);
  });

  test('an error is located in the field of its label', () => {
    const rows = [row('', A), row('api', { domains: 'b.test', timeout: '2d' })];
    expect(locateLabel(rows, routeErrorOf(rows)?.label)).toEqual({ index: 1, field: 'timeout' });
    expect(locateLabel(rows, routeLabelOfPath('spec.labels.skep.domain'))).toEqual({
      index: 0,
      field: 'domains',
    });
    expect(locateLabel(rows, routeLabelOfPath('spec.labels'))).toBeUndefined();
  });

  test("a manager's error about a domain belongs to the routes", () => {
    expect(fieldOfPath('spec.labels.skep.domain.port')).toBe('routes');
    expect(fieldOfPath('labels', true)).toBe('routes');
    expect(fieldOfPath('labels', false)).toBe('labels');
    expect(fieldOfPath('labels.team', true)).toBe('labels');
  });
});

test('a new route gets the first free name', () => {
  expect(newRoute([row('api', {})]).name).toBe('');
  expect(newRoute([row('', {}), row('2', {})]).name).toBe('3');
});

test('a cleared value is removed, and other text is kept as typed', () => {
  expect(withValue(row('', { port: '80' }), 'port', '').values).toStrictEqual({});
  expect(withValue(row('', {}), 'domains', 'a.test, ').values).toEqual({ domains: 'a.test, ' });
});

test('the default port is the only target port, and otherwise depends on the task', () => {
  const ports = [{ protocol: 'tcp', targetPort: 3000, publishMode: 'ingress' } as const];
  expect(defaultPortOf(row('', {}), { ports })).toBe(3000);
  expect(
    defaultPortOf(row('', {}), { ports: ports.map((port) => ({ ...port, targetPort: 22 })) }),
  ).toBeUndefined();
  expect(defaultPortOf(row('', { protocol: 'https' }), undefined)).toBeUndefined();
});

test('the labels of headers are the lines of one field', () => {
  const labels = {
    'skep.domain': 'a.test',
    'skep.domain.response-header.Link': '<https://b.test>',
    'skep.domain.response-header.X-A': '1',
  };
  const form = formOf(labels);
  expect(form.routes[0]?.values['response-header']).toBe('Link: <https://b.test>\nX-A: 1');
  expect(toSpec(form).spec.labels).toEqual(labels);
  for (const text of ['X-A', 'X A: 1', ': 1', 'X-A: 1\n\nX-A: 2']) {
    const rows = [row('', { domains: 'a.test', 'request-header': text })];
    expect(locateLabel(rows, routeErrorOf(rows)?.label), text).toEqual({ index: 0, field: 'request-header' });
  }
});
