import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { run, type Lab } from '@skep/lab';

const LINES_MAX = 25;

/** Returns each host's node list and recent warnings, for a CI system that keeps only the output of a run. */
export async function collectDiagnostics(lab: Lab): Promise<string> {
  const parts = await Promise.all(
    lab.hosts.map(async ({ paths }) => {
      const { name, dockerSocket, agentLog, dataRoot } = paths;
      const nodes = await run(['docker', '--host', `unix://${dockerSocket}`, 'node', 'ls'], {
        timeoutMs: 10_000,
      });
      const logs = [agentLog, join(dataRoot, 'log/manager.log')].filter((path) => existsSync(path));
      const warnings = logs.flatMap((path) => warningsIn(readFileSync(path, 'utf8')));
      return [`== ${name}`, nodes.stdout + nodes.stderr, ...warnings].join('\n');
    }),
  );
  return parts.join('\n');
}

/** Both logs are JSON lines. One has string levels and the other numeric levels. */
function warningsIn(text: string): readonly string[] {
  return text
    .split('\n')
    .filter((line) => /"level":("(warn|error|fatal)"|[456]0)/.test(line))
    .slice(-LINES_MAX);
}
