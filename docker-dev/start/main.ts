import { createReadStream, readFileSync } from 'node:fs';
import { hostname, networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { Command } from 'commander';

import { errorMessage } from '@skep/kernel';

import { sampleArchives } from '../images/archive.ts';
import { loadImage, mustCall } from '../lab/local-api.ts';
import { waitUntil } from '../lab/processes.ts';
import { DevCluster, type DevClusterConfig } from './dev-cluster.ts';
import { assertPortsFree } from './ports.ts';

const ROOT = '/var/lib/skep-start';
const RUN_ROOT = '/run/skep';
const STACK_FILE = fileURLToPath(new URL('../stacks/sample.yaml', import.meta.url));

interface Options {
  readonly advertiseAddr: string;
  readonly listen: string;
  readonly webPort: string;
}

const program = new Command('start')
  .description(
    'Run a single-node cluster with a sample stack in the foreground. Ctrl-C stops it and removes everything.',
  )
  .option('--advertise-addr <ip>', 'address advertised to other nodes', mainAddress())
  .option(
    '--listen <ip:port>',
    'listen address of the console and API; HTTP on a loopback address, HTTPS otherwise',
    '127.0.0.1:8377',
  )
  .option('--web-port <port>', 'published port of the sample web service', '8080');

/** Returns this machine's first external IPv4 address, or the loopback address if there is none. */
function mainAddress(): string {
  const all = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  return all.find(({ family, internal }) => family === 'IPv4' && !internal)?.address ?? '127.0.0.1';
}

const log = (line: string): void => {
  process.stdout.write(`  ${line}\n`);
};

async function bringUp(swarm: DevCluster, options: Options): Promise<string> {
  log('starting swarmd and the manager (swarm init)');
  await swarm.start();
  log('loading the sample images');
  for (const archive of sampleArchives()) {
    await loadImage(swarm.dockerSocket, createReadStream(archive));
  }
  log('deploying the sample stack');
  await mustCall(swarm.socket, {
    method: 'PUT',
    path: '/api/v1/stacks/sample',
    body: { source: readFileSync(STACK_FILE, 'utf8'), variables: { WEB_PORT: options.webPort } },
  });
  await waitUntil('waiting for the sample stack', () => isStackUp(swarm.socket), {
    timeoutMs: 60_000,
    everyMs: 100,
  });
  const link = (await mustCall(swarm.socket, { method: 'POST', path: '/api/v1/bootstrap/setup-token' })) as {
    token: string;
  };
  const scheme = /^(127\.|\[::1\]|localhost)/.test(options.listen) ? 'http' : 'https';
  return `${scheme}://${options.listen.replace(/^0\.0\.0\.0/, options.advertiseAddr)}/setup#token=${link.token}`;
}

async function isStackUp(socket: string): Promise<boolean> {
  const services = (await mustCall(socket, { method: 'GET', path: '/api/v1/services' })) as {
    items: { tasks: { running: number; desired: number } }[];
  };
  return (
    services.items.length === 2 &&
    services.items.every(({ tasks }) => tasks.desired > 0 && tasks.running >= tasks.desired)
  );
}

function printInstructions(link: string, options: Options): void {
  process.stdout.write(
    [
      '',
      '  The cluster is running.',
      '',
      `  Console    ${link}`,
      "             (sets the administrator's password; valid once, for 30 minutes)",
      `  Sample     curl http://127.0.0.1:${options.webPort}`,
      `  Docker     export DOCKER_HOST=unix://${RUN_ROOT}/docker.sock; docker service ls`,
      '  CLI        npx swarm service ls',
      '',
      '  Press Ctrl-C to stop the cluster and remove all its data.',
      '',
    ].join('\n'),
  );
}

async function main(): Promise<void> {
  const options = program.parse().opts<Options>();
  const config: DevClusterConfig = {
    name: hostname(),
    root: ROOT,
    runRoot: RUN_ROOT,
    dataRoot: join(ROOT, 'data'),
    cgroup: '/skep-start',
    logFile: join(ROOT, 'swarmd.log'),
    advertiseAddr: options.advertiseAddr,
    apiAddr: options.listen,
  };
  const [apiHost = '', apiPort = ''] = options.listen.split(/:(?=\d+$)/);
  await assertPortsFree([
    {
      port: Number(apiPort),
      address: apiHost,
      purpose: 'console and API',
      remedy: 'choose another with npm start -- --listen 127.0.0.1:9377',
    },
    {
      port: 2377,
      address: options.advertiseAddr,
      purpose: 'manager port',
      remedy: 'if Skep or Docker Swarm is running on this host, stop it first',
    },
    {
      port: Number(options.webPort),
      address: '0.0.0.0',
      purpose: 'sample web service',
      remedy: 'choose another with npm start -- --web-port 9080',
    },
  ]);
  const swarm = new DevCluster(config);
  const stopped = new Promise<string>((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
      process.on(signal, () => resolve(signal));
    }
  });
  try {
    const link = await Promise.race([bringUp(swarm, options), stopped.then(() => undefined)]);
    if (link !== undefined) {
      let isStopping = false;
      swarm.onExit((code) => {
        if (!isStopping) {
          process.stderr.write(`  swarmd exited unexpectedly (${String(code)}); see ${config.logFile}\n`);
        }
      });
      printInstructions(link, options);
      await stopped;
      isStopping = true;
    }
  } catch (error) {
    // Print the error before the cleanup, which is slow and prints its own result.
    process.stderr.write(`  ${errorMessage(error)}\n`);
    process.exitCode = 1;
  }
  log('stopping and removing everything');
  const leftovers = await swarm.remove();
  log(leftovers.length === 0 ? 'removed everything' : `could not remove ${leftovers.join(', ')}`);
  if (leftovers.length > 0) {
    process.exitCode = 1;
  }
}

// The manager runs as a separate user and needs access to its directories, regardless of the shell's umask.
process.umask(0o022);
try {
  await main();
} catch (error) {
  process.stderr.write(`${errorMessage(error)}\n`);
  process.exitCode = 1;
}
