import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { describe, expect, test } from 'vitest';

import { findUsageProblems } from '../testing/manual-commands.ts';

const ROOT = fileURLToPath(new URL('../../../../', import.meta.url));

test('every command in the manual exists and uses documented options', () => {
  const pages = globSync(['README.md', 'docs/**/*.md'], { cwd: ROOT }).filter(
    (path) => !path.startsWith('docs/internals/adr/'),
  );
  const problems = pages.flatMap((path) =>
    findUsageProblems(readFileSync(join(ROOT, path), 'utf8')).map((problem) => `${path}: ${problem}`),
  );
  expect(pages).toContain('docs/reference/cli.md');
  expect(problems).toEqual([]);
});

describe('the check', () => {
  test.each([
    ['`swarm service lss`', 'unknown command service lss'],
    ['`swarm service versions web`', 'unknown command service versions'],
    ['`swarm machine keep`', 'unknown command machine keep'],
    ['`swarm backup verify`', 'unknown command backup verify'],
    ['`swarm node promote\\|degrade`', 'unknown command node degrade'],
    ['`swarm stack git --every=5m shop`', 'unknown option --every'],
    ['`swarm service ls --context x`', 'unknown option --context'],
    ['`swarm exec -ix web sh`', 'unknown option -x'],
    ['`swarm service create --name web --port 80 nginx`', 'unknown option --port'],
    ['```sh\n$ sudo swarm init \\\n  --addr x\n```', 'unknown option --addr'],
    ['```sh\necho x | SKEP_TOKEN=t swarm secret create a --stdin\n```', 'unknown option --stdin'],
    ['```sh\nTOKEN=$(swarm join-token worker --short)\n```', 'unknown option --short in'],
    ['```\nerror: run "swarm repair" first\n```', 'unknown command repair in'],
  ])('reports %j', (page, problem) => {
    expect(findUsageProblems(page)).toEqual([expect.stringContaining(problem)]);
  });

  test.each([
    'Prose about a swarm manager, and `docker swarm init --default-addr-pool x`.',
    '`swarm --context production service list -q | xargs -n1 echo`',
    '`swarm service create --env --odd nginx nginx -g "daemon off;"`',
    '`swarm logs -fn50 web` and `swarm backup cluster.backup`',
    '`swarm COMMAND --help` and `swarm service update --read-only=false web`',
    '```sh\nswarm node ls  # not --all\nswarm ca > ca.pem; ls -l\n```',
  ])('accepts %j', (page) => {
    expect(findUsageProblems(page)).toEqual([]);
  });
});
