import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { describe, expect, test } from 'vitest';

import { parseStack } from '../parse-stack.ts';
import { composeFile } from './compose-file.ts';
import type { KeyNote, Shape } from './shapes.ts';

const PAGE = join(fileURLToPath(new URL('../../../..', import.meta.url)), 'docs', 'compose.md');
const EFFECTS = { changed: 'changed', quiet: 'honoured', refused: 'refused' } as const;

interface Level {
  /** `services.deploy`, say. */
  readonly name: string;
  readonly keys: readonly string[];
  readonly notes: Readonly<Record<string, KeyNote>>;
}

/** Every mapping of settings that a compose file has, from what reads them. */
function levelsOf(shape: Shape<unknown>, name: string): Level[] {
  const { keys = {}, notes = {}, held = [] } = shape.inside ?? {};
  const own = Object.keys(keys).length === 0 ? [] : [{ name, keys: Object.keys(keys), notes }];
  const inner = Object.entries(keys).flatMap(([key, value]) =>
    levelsOf(value, name === '' ? key : `${name}.${key}`),
  );
  return [...own, ...held.flatMap((value) => levelsOf(value, name)), ...inner];
}

const levels = levelsOf(composeFile, '');

function honouredLines(): string[] {
  return levels.flatMap(({ name, keys, notes }) => {
    const plain = keys.filter((key) => notes[key] === undefined).sort();
    const title = name === '' ? 'the file' : `\`${name}\``;
    return plain.length === 0 ? [] : [`| ${title} | ${plain.map((key) => `\`${key}\``).join(', ')} |`];
  });
}

/** Keys of one level with the same note share a line. */
function noteLines(): string[] {
  return levels.flatMap(({ name, notes }) => {
    const groups = Map.groupBy(
      Object.entries(notes),
      ([, { effect, says }]) => `${EFFECTS[effect]} | ${says}`,
    );
    return [...groups].map(([note, entries]) => {
      const keys = entries.map(([key]) => `\`${name === '' ? key : `${name}.${key}`}\``);
      return `| ${keys.join(', ')} | ${note} |`;
    });
  });
}

/** Tables as the page has them; their columns are as wide as it likes. */
const cells = (lines: readonly string[]): string[] =>
  lines
    .filter((line) => line.startsWith('| '))
    .map((line) => line.replace(/\s+\|/g, ' |').replace(/\|\s+/g, '| '));

describe('the page of all keys', () => {
  const text = readFileSync(PAGE, 'utf8');
  const page = cells(text.slice(text.indexOf('\n## Keys that')).split('\n'));

  test.each([
    ['honoured as written', honouredLines()],
    ['changed or refused', noteLines()],
  ])('says what is %s', (_name, lines) => {
    const missing = lines.filter((line) => !page.includes(line));
    expect(missing, `docs/reference/compose.md needs these lines:\n${missing.join('\n')}`).toEqual([]);
  });

  test('says nothing that is not so', () => {
    const known = new Set([...honouredLines(), ...noteLines()]);
    expect(page.filter((line) => /^\| `(?!swarm )/.test(line) && !known.has(line))).toEqual([]);
  });
});

/** Values for keys that take no text; a line for each key shows that its remark is made. */
const VALUES: Readonly<Record<string, string>> = {
  ...{ post_start: '[{command: x}]', pre_stop: '[{command: x}]', gpus: 'all' },
  ...{ depends_on: '[other]', shm_size: '1m', privileged: 'true', links: '[other]', scale: '1' },
  ...{ network_mode: 'host', restart: 'always', platform: 'linux', build: '.' },
  ...{ volumes_from: '[other]', use_api_socket: 'true' },
};

const service = levels.find(({ name }) => name === 'services');

test.each(Object.entries(service?.notes ?? {}))('the note on %s is a remark of its effect', (key, note) => {
  const text = `services:\n  web:\n    image: nginx\n    ${key}: ${VALUES[key] ?? 'x'}\n  other: {image: nginx, volumes: [/a:/a]}\n`;
  const { diagnostics } = parseStack({ name: 'shop', text });
  const said = diagnostics.map(({ severity, line }) => [severity, line]);
  const wanted = { changed: [['warning', 4]], quiet: [], refused: [['error', 4]] } as const;
  expect(said).toEqual(wanted[note.effect]);
});
