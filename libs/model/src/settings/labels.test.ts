import { expect, test } from 'vitest';

import { isEnforced, labelProblems, readSetting, settingValue, similarLabels } from './labels.ts';
import { ALL_SETTINGS } from './registry.ts';
import type { LabelTarget } from './setting.ts';

test.each([
  ['skep.domains', ['skep.domain']],
  ['skep.domains.prot', ['skep.domain.port']],
  ['skep.domain.hosts', ['skep.domain']],
  ['skep.domain-api.stiky', ['skep.domain-api.sticky']],
  ['skep.domain.response-headers.X-A', ['skep.domain.response-header.X-A']],
  ['skep.image-watch', ['skep.image.watch']],
  ['skep.atMostOnce', ['skep.at-most-once']],
  ['skep.mesh', ['skep.mesh.PORT']],
  ['skep.watch', ['skep.image.watch']],
  ['skep.basic-auth', ['skep.domain.basic-auth']],
  ['skep.domain.constructor', []],
  ['skep.team', []],
])('the suggestions for %s are %j', (label, expected) => {
  expect(similarLabels(label)).toEqual(expected);
});

test.each<[LabelTarget, string, string, string, string]>([
  ['service', 'skep.domains', 'a.test', 'warning', 'did you mean skep.domain?'],
  ['service', 'Skep.domain', 'a.test', 'warning', 'did you mean skep.domain?'],
  ['service', 'skep_image_watch', '5m', 'warning', 'did you mean skep.image.watch?'],
  ['volume', 'skep.disposable', 'flase', 'warning', 'counts as true'],
  ['service', 'skep.backup.befor', 'x', 'warning', 'did you mean skep.backup.before?'],
  ['service', 'skep.backup.timeout', '10', 'warning', 'use a duration'],
  ['service', 'skep.disposable', 'flase', 'warning', 'use "true" or "false"'],
  ['service', 'skep.after', 'db:helthy', 'warning', ':healthy'],
  ['service', 'skep.builder', 'true', 'warning', 'set it on the node'],
  ['container', 'skep.mesh.80', 'even', 'warning', 'under deploy.labels'],
  ['container', 'skep.data-directories', '/a', 'warning', 'no effect on a container'],
  ['volume', 'skep.domain', 'a.test', 'warning', 'no effect on a volume'],
  ['service', 'skep.autoscale.cpus', '1', 'error', 'did you mean skep.autoscale.cpu?'],
  ['service', 'skep.mesh.80', 'all', 'error', 'use "even" or "local"'],
  ['service', 'skep.image.watch', '59s', 'error', 'from 1m to 7d'],
  ['service', 'skep.image.watch', '8d', 'error', 'from 1m to 7d'],
  ['service', 'skep.image.watch', 'false', 'error', 'or "off"'],
  ['container', 'skep.schedule', '@daily', 'error', 'no effect on a container'],
  ['volume', 'skep.plugin.storage', 'x', 'error', '"shared"'],
])('on a %s, %s=%s causes the %s "%s"', (...[target, label, text, severity, message]) => {
  expect([...labelProblems({ [label]: text }, target)]).toEqual([
    { label, message: expect.stringContaining(message) },
  ]);
  expect(isEnforced(label, target)).toBe(severity === 'error');
});

test('valid, internal and foreign labels have no problem', () => {
  const labels = { 'skep.disposable': '', 'skep.domain-a.port': ' 80 ', 'skep.deployed': 'x', skeptic: 'x' };
  expect([...labelProblems({ ...labels, 'skep-team': 'x' }, 'service')]).toEqual([]);
});

test('an invalid stored value reads as the default', () => {
  const labels = { 'skep.schedule.deadline': 'soon', 'skep.image.watch': 'off' };
  expect(readSetting(labels, 'skep.schedule.deadline').ok).toBe(false);
  expect(settingValue(labels, 'skep.schedule.deadline')).toBe(3_600_000);
  expect(readSetting(labels, 'skep.image.watch')).toEqual({ ok: true, value: undefined });
});

test('all defaults and completions are valid', () => {
  const invalid = [...ALL_SETTINGS].filter(([, { type, default: fallback }]) =>
    [fallback ?? [], type.words ?? []].flat().some((text) => !type.parse(text).ok),
  );
  expect(invalid).toEqual([]);
});
