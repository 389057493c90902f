// Records Docker Compose's output for each case. Usage: node tests/compose/reference/record.ts PATH_OF_DOCKER_COMPOSE
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { CASES, RESULTS, ROOT, commandOf } from './cases.ts';

const [program] = process.argv.slice(2);
if (program === undefined) {
  throw new Error('usage: record.ts PATH_OF_DOCKER_COMPOSE');
}
const lines = [...CASES].map(([name, input]) => {
  const root = mkdtempSync(join(tmpdir(), 'compose-case-'));
  for (const [path, text] of Object.entries(input.files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  const flags = [
    ...(input.envFile ?? []).flatMap((file) => ['--env-file', file]),
    ...(input.composeFile ?? []).flatMap((file) => ['--file', file]),
  ];
  const { status, stdout, stderr, error } = spawnSync(
    program,
    ['-p', 'shop', ...flags, 'config', '--format', 'json'],
    { ...commandOf(input, root), encoding: 'utf8' },
  );
  rmSync(root, { recursive: true });
  if (error !== undefined) {
    throw error;
  }
  const unset = [
    ...new Set([...stderr.matchAll(/(\w+)\\?" variable is not set/g)].map(([, key = '']) => key)),
  ].sort();
  const result =
    status === 0 ? { config: JSON.parse(stdout) as unknown } : { error: stderr.trim().split('\n').at(-1) };
  return `${JSON.stringify({ name, unset, ...result }).replaceAll(root, ROOT)}\n`;
});
writeFileSync(RESULTS, lines.join(''));
