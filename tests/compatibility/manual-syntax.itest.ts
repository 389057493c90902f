import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, expect, test } from 'vitest';

import { findUsageProblems, listUsages } from '@skep/cli/testing';
import { parseStack, parseTemplate } from '@skep/compose';
import { API_PREFIX, SOCKETS } from '@skep/contract';
import { run } from '@skep/lab';
import { findSetting } from '@skep/model/settings';

import { codeBlocksOf } from '../integration/manual-examples.ts';
import { readReleasedFile, readReleasedManual } from './released-manual.ts';

/** Checks that the current programs accept what the previous release's manual documents. manual.itest.ts runs examples. */
const MANUAL = readReleasedManual();

interface DeliberateBreak {
  /** Matches the problems that the checks report. */
  readonly pattern: RegExp;
  readonly reason: string;
}

/** The changelog has the upgrade step for each. */
const DELIBERATE_BREAKS: readonly DeliberateBreak[] = [];

const SWARMD = fileURLToPath(new URL('../../agent/dist/swarmd.mjs', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'skep-manual-'));
afterAll(() => rmSync(folder, { recursive: true }));

const YAML_BLOCKS = [...MANUAL].flatMap(([page, markdown]) =>
  codeBlocksOf(markdown)
    .filter(({ language }) => language === 'yaml')
    .map(({ section, text }) => ({ source: `${page}, "${section}"`, text })),
);

/** Returns the code in the first cell of each table row. */
const rowNamesOf = (markdown: string): string[] =>
  [...markdown.matchAll(/^\| `([^`]+)`/gm)].map(([, name = '']) => name);

const SWARMD_SETTINGS = rowNamesOf(
  /^## Settings$.*?^## /ms.exec(readReleasedFile('docs/reference/swarmd.md'))?.[0] ?? '',
);

function checkCommandLines(): string[] {
  return [...MANUAL].flatMap(([page, markdown]) =>
    findUsageProblems(markdown).map((problem) => `${page}: ${problem}`),
  );
}

function checkCliReference(): string[] {
  const sections = readReleasedFile('docs/reference/cli.md')
    .replace('## Global options', '## swarm')
    .split(/^#+ /m)
    .filter((section) => section.startsWith('swarm'));
  const documented = sections.flatMap((section) => {
    const [command = ''] = section.split('\n');
    const flags = rowNamesOf(section)
      .filter((option) => option.startsWith('-'))
      .flatMap((option) => {
        const value = option.includes(' <') ? ' VALUE' : '';
        return (option.match(/(?<=^|, )-[\w-]+/g) ?? []).map((flag) => `${command} ${flag}${value}`);
      });
    return [command, ...flags];
  });
  expect(documented).toEqual(expect.arrayContaining(['swarm -H VALUE', 'swarm service ls --quiet']));
  const current = new Set(listUsages());
  return documented.filter((usage) => !current.has(usage)).map((usage) => `${usage}: removed`);
}

const indent = (text: string, width: number): string => text.replace(/^(?=.)/gm, ' '.repeat(width));
const WEB = 'services:\n  web:\n    image: nginx\n';

/** Completes an excerpt of a Compose file. Returns undefined for other YAML. */
function composeFileOf(text: string): string | undefined {
  if (/^services:/m.test(text)) {
    // The example of backup hooks omits the declaration of its volumes.
    return text.includes('skep.backup.before') ? `${text}volumes: { pgdata: {}, dumps: {} }\n` : text;
  }
  if (/^(networks|x-skep):/.test(text)) {
    return WEB + text;
  }
  if (/^deploy:\n +labels:/.test(text)) {
    return WEB + indent(text, 4);
  }
  if (text.startsWith('labels:')) {
    return `${WEB}    deploy:\n${indent(text, 6)}`;
  }
  return text.startsWith('skep.')
    ? `${WEB}    deploy:\n      labels:\n        skep.domain: app.example.com\n${indent(text, 8)}`
    : undefined;
}

function errorsOfComposeFile(text: string): string[] {
  if (text.startsWith('x-template:')) {
    const result = parseTemplate('team/example', text);
    return 'problem' in result ? [result.problem] : [];
  }
  const variables = { API_KEY: 'key', STACK_FOLDER: '/srv/shop' };
  const input = { name: 'shop', text, variables, isBuilding: true };
  // A mounted path (`path/`) has no listing, like a directory that the first deploy creates.
  const files = parseStack(input)
    .missing.filter((path) => !path.endsWith('/'))
    .map((path) => [path, Buffer.from('KEY=value\n')] as const);
  return parseStack({ ...input, files: Object.fromEntries(files) })
    .diagnostics.filter(({ severity }) => severity === 'error')
    .map(({ message }) => message);
}

function checkComposeFiles(): string[] {
  const files = YAML_BLOCKS.flatMap(({ source, text }) => {
    const file = composeFileOf(text);
    return file === undefined ? [] : [{ source, file }];
  });
  expect(files.length).toBeGreaterThan(60);
  return files.flatMap(({ source, file }) => errorsOfComposeFile(file).map((error) => `${source}: ${error}`));
}

async function checkSwarmdSettings(): Promise<string[]> {
  const examples = YAML_BLOCKS.filter(({ text }) =>
    SWARMD_SETTINGS.includes(/^([\w-]+):/m.exec(text)?.[1] ?? ''),
  );
  expect(SWARMD_SETTINGS).toContain('log-level');
  expect(examples.length).toBeGreaterThan(5);
  // A key without a value has its default.
  const allKeys = { source: 'all settings', text: SWARMD_SETTINGS.map((name) => `${name}:\n`).join('') };
  const path = join(folder, 'swarmd.yaml');
  const problems: string[] = [];
  for (const { source, text } of [allKeys, ...examples]) {
    writeFileSync(path, text);
    const { exitCode, stderr } = await run([process.execPath, SWARMD, '--check-config', '--config', path]);
    problems.push(...(exitCode === 0 ? [] : [`${source}: ${stderr}`]));
  }
  return problems;
}

/** declared-labels.test.ts of the release ensured that its settings reference has every label of its manual. */
function checkLabels(): string[] {
  const labels = rowNamesOf(readReleasedFile('docs/reference/settings.md'));
  expect(labels).toContain('skep.domain.port');
  return labels.filter((label) => findSetting(label) === undefined).map((label) => `${label}: unknown label`);
}

/** Returns `METHOD /path` for each operation of an OpenAPI document. Every path parameter is `{}`. */
function routesOf(openApi: string): string[] {
  const { paths } = JSON.parse(openApi) as { readonly paths: Readonly<Record<string, object>> };
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path.replace(/\{\w+\}/g, '{}')}`),
  );
}

/** Paths in the manual that are not in the OpenAPI document. */
const NOT_OPERATIONS = [
  // A prefix of other paths, and the API of CFSSL.
  '/usage',
  '/cfssl/sign',
  // manual.itest.ts requests these.
  '/openapi.json',
  '/x-skep.schema.json',
  '/services/web/redeploy',
].map((path) => API_PREFIX + path);

function checkRestPaths(): string[] {
  const current = [
    ...routesOf(readFileSync(new URL('../../docs/openapi.json', import.meta.url), 'utf8')),
    ...Object.values(SOCKETS).map(({ path }) => `GET ${API_PREFIX}${path.replace(/:\w+/g, '{}')}`),
  ];
  const patterns = current.map((route) => new RegExp(`^${route.replaceAll('{}', '[^/]+')}$`));
  const exists = (methods: readonly string[], path: string): boolean =>
    methods.some((method) => patterns.some((pattern) => pattern.test(`${method} ${path}`)));
  const mentions = [...MANUAL].flatMap(([page, markdown]) =>
    [...markdown.matchAll(/(?:\b(GET|POST|PUT|PATCH|DELETE) )?(\/api\/v1(?:\/[\w.%{}-]+)+)/g)].map(
      ([, method, path = '']) => ({ page, method, path }),
    ),
  );
  expect(mentions.length).toBeGreaterThan(50);
  return [
    ...routesOf(readReleasedFile('docs/openapi.json'))
      .filter((route) => !current.includes(route))
      .map((route) => `docs/openapi.json: ${route}: removed`),
    ...mentions
      .filter(({ path }) => !NOT_OPERATIONS.includes(path))
      .filter(({ method, path }) => !exists(method === undefined ? ['GET', 'POST', 'PUT'] : [method], path))
      .map(({ page, method = '', path }) => `${page}: ${method} ${path}: removed`),
  ];
}

const found: string[] = [];

test.each<[string, () => string[] | Promise<string[]>]>([
  ['every swarm command line parses', checkCommandLines],
  ['every command and option of the CLI reference exists', checkCliReference],
  ['every Compose example is valid', checkComposeFiles],
  ['every swarmd setting and example is valid', checkSwarmdSettings],
  ['every label is known', checkLabels],
  ['every REST path exists', checkRestPaths],
])('%s', async (_title, check) => {
  const problems = await check();
  found.push(...problems);
  expect(problems.filter((line) => !DELIBERATE_BREAKS.some(({ pattern }) => pattern.test(line)))).toEqual([]);
});

test('every deliberate break still exists', () => {
  expect(DELIBERATE_BREAKS.filter(({ pattern }) => !found.some((line) => pattern.test(line)))).toEqual([]);
});
