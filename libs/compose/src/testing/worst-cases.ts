import { repeatLines as lines, type WorstCase } from '@skep/kernel/testing';

import { editCompose } from '../edit/edit-compose.ts';
import { parseStack } from '../parse-stack.ts';
import { parseTemplate } from '../template/parse-template.ts';
import { listEnvFile, parseEnvFile } from '../text/env-file.ts';

const WEB = 'services:\n  web:\n    image: a\n';
const LARGE = 'x'.repeat(400_000);
const MAC = 'ENC[AES256_GCM,data:a,iv:a,tag:a,type:str]';
const DOUBLING = `A0=${'x'.repeat(64)}\n${lines(15, (i) => `A${i + 1}=$A${i}$A${i}`)}${lines(1200, (i) => `B${i}=$A15`)}`;
const ALIASES = `x-0: &a0 [a, a]\n${lines(40, (i) => `x-${i + 1}: &a${i + 1} [*a${i}, *a${i}]`)}`;

const services = (count: number, body: (index: number) => string): string =>
  `services:\n${lines(count, (i) => `  s${i}: {image: a, ${body(i)}}`)}`;

/** Returns the first error as `file:line: message`. */
function stack(text: string, files: Readonly<Record<string, string>> = {}): string {
  const encoded = Object.entries(files).map(
    ([path, data]) => [path, new TextEncoder().encode(data)] as const,
  );
  const result = parseStack({
    name: 'shop',
    text,
    variables: { LARGE },
    files: Object.fromEntries(encoded),
    isBuilding: true,
  });
  const { file = '', line, message } = result.diagnostics[0] ?? {};
  return result.ok ? `${result.stack.services.length} services` : `${file}:${line ?? 0}: ${message ?? ''}`;
}

function env(text: string): string {
  const { values, problems } = parseEnvFile(text, { file: '.env', valueOf: () => undefined });
  return `${values.size} values, ${problems.length} problems`;
}

const sops = (body: string): string =>
  stack(`${WEB}secrets:\n  s: {file: s.yaml}\n`, { 's.yaml': `sops:\n  mac: ${MAC}\n${body}` });

export const WORST_CASES: Readonly<Record<string, WorstCase>> = {
  'variables that double': { run: () => env(DOUBLING), expected: /^.env, line 16: .* 4 MiB/ },
  'variables that double, in an editor': {
    run: () => listEnvFile(DOUBLING).length.toString(),
    expected: /line 16: .* 4 MiB/,
  },
  'nested defaults': {
    run: () => env(`A=1\nB=${'${C:-'.repeat(9)}x${'}'.repeat(9)}`),
    expected: /^.env, line 2: .* 8 levels/,
  },
  'unclosed variables': {
    run: () => env(`A=${'${'.repeat(200_000)}\nB=${'${'.repeat(200_000)}}`),
    expected: /^2 values/,
  },
  'invalid lines': { run: () => env('?\n'.repeat(100_000)), expected: /^0 values, 100 problems/ },
  'statements on one line': { run: () => env('A=""'.repeat(500_000)), expected: /^.env, line 1: .* 4 MiB/ },
  'a long quoted value': { run: () => env(`A="${'x'.repeat(4_000_000)}"`), expected: /^1 values/ },
  'an env_file that doubles': {
    run: () => stack(`${WEB}    env_file: e`, { e: DOUBLING }),
    expected: /^:4: e, line 22: .* 16 MiB/,
  },
  'an env_file of many services': {
    run: () =>
      stack(
        services(900, () => 'env_file: e'),
        { e: `A=${LARGE}` },
      ),
    expected: /^:43: e, line 1: .* 16 MiB/,
  },
  'a label_file that is repeated': {
    isSlow: true,
    run: () => stack(`${WEB}    label_file: [${'e,'.repeat(5000)}]`, { e: `A=${LARGE}` }),
    expected: /^:4: e, line 1: .* 16 MiB/,
  },
  'a variable that is repeated': {
    run: () => stack(`${WEB}    labels:\n${lines(5000, (i) => `      a${i}: $LARGE`)}`),
    expected: /^:46: .* 16 MiB/,
  },
  'a variable that is passed on': {
    isSlow: true,
    run: () => stack(services(900, () => 'environment: [LARGE]')),
    expected: /^:43: .* 16 MiB/,
  },
  'a build argument that is passed on': {
    isSlow: true,
    run: () =>
      stack(services(200, (i) => `build: {context: c${i}, args: [LARGE]}`).replaceAll('image: a, ', '')),
    expected: /^:1: .* 16 MiB/,
  },
  'aliases that double': { run: () => stack(ALIASES + WEB), expected: /^:17: .* 500,000 values/ },
  'aliases that double, in a template': {
    run: () => JSON.stringify(parseTemplate('a/b', ALIASES + WEB)),
    expected: /line 17: .* 500,000 values/,
  },
  'aliases that double, in an editor': {
    run: () => editCompose({ stack: 'shop', source: `${ALIASES}services: *a40`, changes: [] }).source,
    expected: /16 MiB/,
    isSlow: true,
  },
  'an alias of a large value': {
    run: () => stack(`x-a: &a ${LARGE}\n${WEB}    command: [${'*a,'.repeat(5000)}]`),
    expected: /^:5: .* 16 MiB/,
  },
  'aliases that nest': {
    run: () => stack(`x-0: &a0 []\n${lines(500, (i) => `x-${i + 1}: &a${i + 1} [*a${i}]`)}`),
    expected: /^:65: .* 64 levels/,
  },
  'deep nesting': {
    run: () => stack(`${WEB}x-a: ${'['.repeat(5000)}${']'.repeat(5000)}`),
    expected: /^:4: .* 64 levels/,
  },
  'many tokens': {
    run: () => stack(`${WEB}x-a: [${'1,'.repeat(500_000)}]`),
    expected: /^:4: .* 300,000 tokens/,
  },
  'the most tokens': {
    run: () => stack(`${WEB}x-a: [${'1,'.repeat(149_000)}]`),
    expected: /^1 services/,
    isSlow: true,
  },
  'many documents': { run: () => stack(`${WEB}---\n`.repeat(200)), expected: /^:401: .* 100 Compose files/ },
  'a chain of extends': {
    run: () => stack(services(500, (i) => `extends: s${i + 1}`)),
    expected: /^:102: .* 100 levels/,
  },
  'a large base of many services': {
    run: () => stack(services(900, (i) => (i === 0 ? 'user: $LARGE' : 'extends: s0'))),
    expected: /^:43: .* 16 MiB/,
  },
  'files that include each other repeatedly': {
    run: () => {
      const include = (level: number): string => `include: [${`f${level},`.repeat(10)}]`;
      const files = Array.from({ length: 12 }, (_, i) => [`f${i}`, i === 11 ? WEB : include(i + 1)] as const);
      return stack(include(0), Object.fromEntries(files));
    },
    expected: /^f\d+:\d: .* 16 MiB/,
  },
  'a long project directory': {
    run: () =>
      stack('include:\n  - {path: f, project_directory: $LARGE}', {
        f: `${WEB}    volumes: [${'./a:/a,'.repeat(2000)}]`,
      }),
    expected: /^:2: .* 16 MiB/,
  },
  'errors under a long name': {
    run: () => stack(`services:\n  ? ${LARGE}\n  : {ports: [${'a,'.repeat(20_000)}]}`),
    expected: /too many errors/,
  },
  'port ranges': {
    run: () => stack(`${WEB}    ports:\n${lines(5000, (i) => `      - ${i + 1}-${i + 1024}`)}`),
    expected: /^:13\d: .* 16 MiB/,
  },
  'one file for many configs': {
    run: () => stack(`${WEB}configs:\n${lines(900, (i) => `  c${i}: {file: f}`)}`, { f: LARGE }),
    expected: /^:46: .* 16 MiB/,
  },
  'one template for many configs': {
    run: () =>
      stack(`${WEB}configs:\n${lines(30, (i) => `  c${i}: {file: f, template_driver: golang}`)}`, {
        f: LARGE,
      }),
    expected: /^:15: .* 16 MiB/,
  },
  'a loop in an environment variable': {
    run: () =>
      stack(`${WEB}    environment:\n${lines(1000, (i) => `      A${i}: '{{range 400000}}{{end}}'`)}`),
    expected: /^:5: A0: too many evaluation steps/,
  },
  'SOPS values under a long key': {
    run: () => sops(`? ${LARGE}\n: [${'1,'.repeat(5000)}]`),
    expected: /^:5: s.yaml, line 4: .* too long keys/,
  },
  'deep SOPS values': {
    run: () => sops(`a: ${'['.repeat(200)}${']'.repeat(200)}`),
    expected: /^:5: s.yaml, line 3: .* 64 levels/,
  },
  'many SOPS keys': {
    run: () => sops(lines(60_000, (i) => `a${i}: 1`)),
    expected: /^:5: s.yaml, line \d+: .* too many values/,
    isSlow: true,
  },
  'many SOPS variables': {
    run: () => stack(`${WEB}    env_file: e`, { e: `sops_mac=${MAC}\n${'A=\n'.repeat(500_000)}` }),
    expected: /^:4: e, line 32769: .* too many values/,
  },
  'ordinary: many services that each extend one of a large file': {
    run: () => {
      const base = services(
        100,
        () => `labels: {${lines(20, (i) => `a${i}: ${'x'.repeat(100)},`).replaceAll('\n', ' ')}}`,
      );
      return stack(
        services(100, (i) => `extends: {file: base, service: s${i}}`),
        { base },
      );
    },
    expected: /^100 services/,
  },
  'ordinary: 1,000 services with an env_file of 150 variables': {
    run: () =>
      stack(
        services(1000, () => 'env_file: e'),
        { e: lines(150, (i) => `VARIABLE_${i}=${'x'.repeat(40)}`) },
      ),
    expected: /^1000 services/,
    isSlow: true,
  },
};
