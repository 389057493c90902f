import { readFileSync, readdirSync, writeFileSync } from 'node:fs';

import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';

import { settingHelpOf } from '@skep/model/setting-help';
import { settingsOn, targetsOf } from '@skep/model/settings';

import { parseStack } from '../parse-stack.ts';
import { settingsSchema } from './json-schema.ts';

const UPDATE = 'UPDATE_GOLDEN=1 npx vitest run libs/compose/src/settings';
const DOCS = new URL('../../../../docs/', import.meta.url);
const read = (path: string): string => readFileSync(new URL(path, DOCS), 'utf8');

const INTRODUCTION = `# Settings reference

<!-- Generated from libs/model/src/settings. To update: ${UPDATE} -->

This page lists every \`skep.*\` label that you can set. [Settings](../settings.md) describes how to set one with \`x-skep\`, a label or a flag.
Unless its description has a note, a setting applies to a service, and a change replaces no task.`;

/** A setting belongs to the first section that matches. */
const SECTIONS = [
  [/^skep\.domain/, 'Domains', '[Domains](../domains.md) and [Route options](../route-options.md)'],
  [/^skep\.autoscale/, 'Autoscaling', '[Autoscaling](../services/autoscaling.md)'],
  [/^skep\.schedule/, 'Schedules', '[Scheduled jobs](../services/schedules.md)'],
  [/^skep\.backup/, 'Backups', '[Backups](../operations/backups.md)'],
  [
    /disposable|writes|directories|storage/,
    'Storage',
    '[Storage](../storage.md) and [Volume plugins](../volume-plugins.md)',
  ],
  [/builder|git-/, 'Builds and Git', '[Builds](../builds.md) and [Git sync](../gitops.md)'],
  [/./, 'Tasks and traffic', '[Services](../services/README.md) and [Networking](../networking.md)'],
] as const;

function renderPage(): string {
  const help = settingHelpOf('en');
  const groups = Map.groupBy(settingsOn(), ([label]) => SECTIONS.find(([pattern]) => pattern.test(label)));
  const sections = SECTIONS.map((section) => {
    const rows = (groups.get(section) ?? []).map(([label, setting]) => {
      const notes = [
        help[label],
        setting.on && `Applies to a ${targetsOf(setting).join(' or ')}.`,
        setting.isSensitive && 'Masked like an environment variable.',
        setting.composeKey && `A deploy sets it from \`${setting.composeKey}\`.`,
      ];
      const value = `${setting.type.kind === 'list' ? 'a list of ' : ''}${setting.type.expected.replaceAll('"', '`')}`;
      return `| \`${label}\` | ${value} | ${notes.filter(Boolean).join(' ').replaceAll('"', '`')} |`;
    });
    return `## ${section[1]}\n\nSee ${section[2]}.\n\n| Label | Value | Description |\n| --- | --- | --- |\n${rows.join('\n')}`;
  });
  return [INTRODUCTION, ...sections].join('\n\n');
}

test.each([
  ['reference/settings.md', renderPage()],
  ['reference/x-skep.schema.json', JSON.stringify(settingsSchema(), null, 2)],
])('docs/%s matches the registry', (path, text) => {
  if (process.env['UPDATE_GOLDEN'] === '1') {
    writeFileSync(new URL(path, DOCS), `${text}\n`);
  }
  expect(read(path), `run ${UPDATE}`).toBe(`${text}\n`);
});

const validator = z.fromJSONSchema({ ...settingsSchema() });

test('the schema and the parser accept the examples of the manual', () => {
  const examples = readdirSync(DOCS, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.md'))
    .flatMap((path) => [...read(path).matchAll(/^```yaml\n(.*?)^```/gms)].map(([, text = '']) => text))
    .filter((text) => text.includes('x-skep:'));
  expect(examples.length).toBeGreaterThan(3);
  for (const text of examples) {
    expect(validator.safeParse(parse(text, { merge: true })).error, text).toBeUndefined();
    if (text.includes('  x-skep:')) {
      expect(parseStack({ name: 'shop', text }).diagnostics, text).toEqual([]);
    }
  }
});

test.each([
  '{domains: a.test}',
  '{domain: {prot: 80}}',
  '{domain-api: {port: http}}',
  '{domain: {sticky: maybe}}',
  '{mesh: {80: all}}',
  '{autoscale: 5}',
  '{backup: {timeout: 5}}',
  '{builder: true}',
])('the schema and the parser both report %s', (settings) => {
  const text = `services: {web: {image: web, x-skep: ${settings}}}`;
  expect(validator.safeParse(parse(text)).success).toBe(false);
  expect(parseStack({ name: 'shop', text }).diagnostics).toHaveLength(1);
});
