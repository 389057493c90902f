import { readFileSync, writeFileSync } from 'node:fs';

import { expect, test } from 'vitest';

import { parseStack, type StackResult } from '../parse-stack.ts';
import { composeBuild } from './build-keys.ts';
import { composeFile } from './compose-file.ts';
import { keyHelp } from './key-help-en.ts';
import { helpOn } from './key-help.ts';
import type { KeyNote, KeyStatus, Shape } from './shapes.ts';

const UPDATE = 'UPDATE_GOLDEN=1 npx vitest run libs/compose/src/shape/key-table.test.ts';

const INTRODUCTION = `# Compose file reference

<!-- Generated from libs/compose/src/shape. To update: ${UPDATE} -->

This page lists every key that \`swarm stack deploy\`, the console and Git sync accept in a Compose file. [Stacks](../stacks.md) describes
how to deploy one, and the [other differences from Docker Compose](../stacks.md#differences-from-docker-compose).

| Status | Meaning |
| --- | --- |
| supported | Skep acts on the value. |
| **partial** | Skep supports some values. The note lists them. |
| **differs** | Skep acts on the value, but not as Docker Compose does. |
| **no effect** | Skep accepts the key and ignores it. With "(warning)", plans and deploys report it. |
| **rejected** | The deploy fails with an error that gives the line and column. |

Keys that start with \`x-\` are allowed at every level. Any other key that is not listed here is rejected.
[Settings](../settings.md) describes \`x-skep\` of services, volumes and secrets.`;

/** A key belongs to the section with the longest matching prefix. */
const SECTIONS: readonly { readonly prefix: string; readonly title: string; readonly intro?: string }[] = [
  { prefix: '', title: 'Top-level keys' },
  { prefix: 'services.', title: 'Services', intro: 'Keys under `services.<name>`.' },
  { prefix: 'services.deploy.', title: 'Deploy', intro: 'Keys under `services.<name>.deploy`.' },
  {
    prefix: 'services.build.',
    title: 'Build',
    intro:
      'Keys under `services.<name>.build`. Only `swarm stack deploy` [builds images](../stacks.md#build-images); managers do not read these keys.',
  },
  { prefix: 'networks.', title: 'Networks', intro: 'Keys under `networks.<name>`.' },
  { prefix: 'volumes.', title: 'Volumes', intro: 'Keys under `volumes.<name>`.' },
  { prefix: 'secrets.', title: 'Secrets', intro: 'Keys under `secrets.<name>`.' },
  { prefix: 'configs.', title: 'Configs', intro: 'Keys under `configs.<name>`.' },
];

interface Key {
  /** For example `services.deploy.replicas`. */
  readonly name: string;
  readonly note: KeyNote | undefined;
}

/** Lists the keys that a shape reads, at every depth. */
function keysOf(shape: Shape<unknown>, prefix: string): Key[] {
  const { keys = {}, notes = {}, held = [] } = shape.inside ?? {};
  return [
    ...Object.entries(keys).flatMap(([key, inner]) => [
      { name: prefix + key, note: notes[key] },
      ...keysOf(inner, `${prefix}${key}.`),
    ]),
    ...held.flatMap((inner) => keysOf(inner, prefix)),
  ];
}

const fileKeys = keysOf(composeFile, '');
const buildKeys = keysOf(composeBuild, 'services.build.');

const statusOf = ({ note }: Key): KeyStatus => note?.status ?? 'supported';

function labelOf(key: Key): string {
  const status = statusOf(key);
  const warning = status === 'no effect' && key.note?.effect === 'changed' ? ' (warning)' : '';
  return status === 'supported' ? status : `**${status}**${warning}`;
}

/** The editor's help for a supported key, and the note without the words that repeat the status. */
function descriptionOf(key: Key): string {
  const help =
    statusOf(key) === 'supported' && fileKeys.includes(key) ? helpOn(keyHelp, key.name) : undefined;
  const note = key.note?.message.replace(/^(?:has no effect|is not supported)(?:; |$)/, '') ?? '';
  return [help ?? '', note].filter((part) => part !== '').join('; ');
}

function renderPage(): string {
  const all = [...new Map([...fileKeys, ...buildKeys].map((key) => [key.name, key])).values()];
  const bySection = Map.groupBy(
    all.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    ({ name }) => SECTIONS.findLast(({ prefix }) => name.startsWith(prefix)),
  );
  const sections = SECTIONS.flatMap((section) => {
    const rows = (bySection.get(section) ?? []).map(
      (key) => `| \`${key.name.slice(section.prefix.length)}\` | ${labelOf(key)} | ${descriptionOf(key)} |`,
    );
    const table = ['| Key | Status | Notes |', '| --- | --- | --- |', ...rows].join('\n');
    return [`## ${section.title}`, section.intro ?? [], table].flat();
  });
  return `${[INTRODUCTION, ...sections].join('\n\n')}\n`;
}

test('docs/reference/compose.md matches the keys that the parser reads', () => {
  const path = new URL('../../../../docs/reference/compose.md', import.meta.url);
  if (process.env['UPDATE_GOLDEN'] === '1') {
    writeFileSync(path, renderPage());
  }
  expect(readFileSync(path, 'utf8'), `run ${UPDATE}`).toBe(renderPage());
});

test.each([
  ['no effect', 'No effect'],
  ['rejected', 'Not supported'],
])('the editor help and the page agree on the keys with the status "%s"', (status, start) => {
  const byHelp = fileKeys.filter(({ name }) => helpOn(keyHelp, name)?.startsWith(start) === true);
  expect(byHelp).toEqual(fileKeys.filter((key) => statusOf(key) === status));
});

/** Sample values for the keys that do not accept an arbitrary string. */
const VALUES: Readonly<Record<string, string>> = {
  pre_start: '[{command: x}]',
  post_start: '[{command: x}]',
  pre_stop: '[{command: x}]',
  gpus: 'all',
  depends_on: '[other]',
  shm_size: '1m',
  privileged: 'true',
  links: '[other]',
  scale: '1',
  mem_swappiness: '10',
  oom_kill_disable: 'true',
  network_mode: 'host',
  restart: 'always',
  platform: 'linux',
  build: '.',
  volumes_from: '[other]',
  use_api_socket: 'true',
  tmpfs: '/run',
  security_opt: '[no-new-privileges]',
};

const EXPECTED = { changed: [['warning', 4]], quiet: [], refused: [['error', 4]] } as const;

/** The keys directly below `prefix` that have a note. */
function notesBelow(keys: readonly Key[], prefix: string): [string, KeyNote][] {
  return keys.flatMap(({ name, note }): [string, KeyNote][] => {
    const key = name.slice(prefix.length);
    return name.startsWith(prefix) && !key.includes('.') && note !== undefined ? [[key, note]] : [];
  });
}

function parseWith(line: string, isBuilding = false): StackResult {
  const text = `services:\n  web:\n    image: nginx\n    ${line}\n  other: {image: nginx, volumes: [/a:/a]}\n`;
  return parseStack({ name: 'shop', text, isBuilding });
}

const serviceNotes = notesBelow(fileKeys, 'services.');

test.each(serviceNotes)('the diagnostics for %s match its note', (key, note) => {
  const { diagnostics } = parseWith(`${key}: ${VALUES[key] ?? 'x'}`);
  expect(diagnostics.map(({ severity, line }) => [severity, line])).toEqual(EXPECTED[note.effect]);
});

test.each(serviceNotes.filter(([, { status }]) => status === 'no effect'))(
  '%s does not change the services',
  (key) => {
    const servicesOf = (result: StackResult): unknown =>
      result.ok ? result.stack.services : result.diagnostics;
    expect(servicesOf(parseWith(`${key}: x`))).toEqual(servicesOf(parseWith('')));
  },
);

test.each(notesBelow(buildKeys, 'services.build.').filter(([, { effect }]) => effect !== 'quiet'))(
  'the build diagnostics for %s match its note',
  (key, note) => {
    const { diagnostics } = parseWith(`build: {${key}: true}`, true);
    const matching = diagnostics.filter(({ path }) => path === `services.web.build.${key}`);
    expect(matching.map(({ severity, line }) => [severity, line])).toEqual(EXPECTED[note.effect]);
  },
);
