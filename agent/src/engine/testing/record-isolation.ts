import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { defined } from '@skep/kernel';

import { PROBE_COMMAND, parseProbe, probeImage } from './isolation-probe.ts';

/*
 * Records Docker's isolation for isolation.itest.ts. Use the dockerd of Debian's docker.io package.
 * Usage: DOCKER_HOST=unix://... node record-isolation.ts
 */
const docker = (args: readonly string[], input?: Buffer): string =>
  execFileSync('docker', args, defined({ encoding: 'utf8', input }));

docker(['load', '-q'], probeImage());
const version = docker(['version', '--format', '{{.Server.Version}}']).trim();
const table = parseProbe(docker(['run', '--rm', 'skep-probe', ...PROBE_COMMAND]));
const target = fileURLToPath(new URL('../testdata/isolation-docker.json', import.meta.url));
writeFileSync(target, `${JSON.stringify({ version, ...table }, null, 1)}\n`);
