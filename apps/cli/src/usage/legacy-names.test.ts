import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, describe, expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';

import { renderCompletion } from '../commands/completion.ts';
import { createProgram } from '../program.ts';
import { EXAMPLES } from '../testing/examples.ts';
import { fakeManager } from '../testing/fake-manager.ts';
import { LEGACY_NAMES } from './legacy-names.ts';
import { allCommands, pathOf } from './tree.ts';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'skep-legacy-names-'));
const FILE = join(DIRECTORY, 'value');
writeFileSync(FILE, 'file contents\n');
afterAll(() => {
  rmSync(DIRECTORY, { recursive: true, force: true });
});

const CHANNEL = `notification set --webhook json --url-file ${FILE}`;
const SCHEDULE = `backup schedule --passphrase-file ${FILE}`;

/** A command line in which `{legacy,current}` marks a name, and a part of the request that it must send. */
const CASES: readonly (readonly [line: string, request: string])[] = [
  [`${SCHEDULE} {--every,--interval} 6h {--folder,--directory} /mnt`, '21600000'],
  [`${SCHEDULE} {--every,--interval}=6h {--folder,--directory}=/mnt/a=b`, '"/mnt/a=b"'],
  [`${CHANNEL} {--least,--min-severity} error ops`, '"error"'],
  [`${CHANNEL} {--about,--kind} node --kind disk {--about,--kind}=backup ops`, '["node","disk","backup"]'],
  [`${CHANNEL} {--sign-with-file,--signing-key-file} ${FILE} ops`, '"signingKey":"file contents"'],
  [`${CHANNEL} {--trust,--ca-file} ${FILE} ops`, '"caPem":"file contents'],
  ['stack deploy --git https://git.example/shop.git {--every,--poll-interval} 5m shop', '300000'],
  ['stack git {--every,--poll-interval} 5m shop', '300000'],
  ['stack git {--every,--poll-interval} 5m --poll-interval 10m {--every,--poll-interval} 2m shop', '120000'],
  ['stack git {--no-every,--no-poll-interval} shop', 'null'],
  ['stack git shop {--now,--sync}', '/git/look'],
  ['stack git {--now,--sync}=true shop', '/git/look'],
  ['stack rollback --revision 1 {--plan,--dry-run} shop', '/stacks/shop/plan'],
  ['stack rollback --revision 1 {--plan,--dry-run}=false shop', 'PUT /stacks/shop'],
  ['stack rollback --revision 1 {--no-plan,--no-dry-run} shop', 'PUT /stacks/shop'],
  ['update {--deployer-rights,--deployer-permissions} host.paths', '["host.paths"]'],
  ['user update {--end-sessions,--revoke-sessions} ada', '/users/ada/sessions'],
];
const HISTORY = 'service {versions,history} web';

const spell = (line: string, name: '$1' | '$2'): string => line.replace(/\{([^,]+),([^}]+)\}/g, name);

/** Runs a line against a manager that rejects every change, and returns the requests and the output. */
async function run(
  line: string,
): Promise<{ writes: string[]; exitCode: number; stdout: string; stderr: string }> {
  const { swarm, writes } = await fakeManager({
    'GET /cluster/backup-schedule': { schedule: null },
    'GET /cluster/notification-channels': { items: [] },
    'GET /services/web/revisions': new SwarmError('unavailable', 'the revisions of web were requested'),
  });
  return { ...(await swarm(line)), writes };
}

describe('a legacy name', () => {
  test.each(CASES)('sends the same request as the current one: %s', async (line, request) => {
    const legacy = await run(spell(line, '$1'));
    expect(legacy.writes.join('\n'), legacy.stderr).toContain(request);
    expect(legacy).toEqual(await run(spell(line, '$2')));
  });

  test('of a command runs that command', async () => {
    const legacy = await run(spell(HISTORY, '$1'));
    expect(legacy.stderr).toContain('the revisions of web were requested');
    expect(legacy).toEqual(await run(spell(HISTORY, '$2')));
  });

  test('has its value validated', async () => {
    const line = `${CHANNEL} {--least,--min-severity} loud ops`;
    const legacy = await run(spell(line, '$1'));
    expect(legacy).toMatchObject({ exitCode: 2, writes: [] });
    expect(legacy).toEqual(await run(spell(line, '$2')));
  });

  test.each([
    ['stack rollback --revision 1 --message --plan shop', '"message":"--plan"'],
    ['stack rollback --revision 1 --message=--plan shop', '"message":"--plan"'],
    ['stack git --ref --every shop', '"ref":"--every"'],
    ['stack git --sync -- --now', '/stacks/--now/git/look'],
    ['service scale versions=1', '/services/versions/'],
    ['service create busybox job --every 5m versions', '"args":["job","--every","5m","versions"]'],
  ])('is not translated in a value or an argument: %s', async (line, request) => {
    expect((await run(line)).writes.join('\n')).toContain(request);
  });

  test('is rejected by other commands', async () => {
    const { exitCode, stderr } = await run('stack plan --every 5m shop');
    expect(stderr).toContain("unknown option '--every'");
    expect(exitCode).toBe(2);
  });
});

describe.each(Object.entries(LEGACY_NAMES))('the legacy names of %s', (path, names) => {
  test('each have a test case', () => {
    const lines = [...CASES.map(([line]) => line), HISTORY].filter((line) => line.startsWith(`${path} `));
    for (const [legacy, current] of Object.entries(names)) {
      expect(lines.join('\n')).toContain(`{${legacy},${current}}`);
    }
  });

  test('are absent from help, completion and examples', async () => {
    const program = await createProgram();
    const help =
      allCommands(program)
        .find((command) => pathOf(command) === path)
        ?.helpInformation() ?? '';
    const words = [help, renderCompletion(program), ...Object.values(EXAMPLES).flat()]
      .join(' ')
      .split(/[^\w-]+/);
    for (const [legacy, current] of Object.entries(names)) {
      expect(help).toContain(current);
      expect(words).not.toContain(legacy);
    }
  });
});
