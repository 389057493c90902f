import type { DockerListenerView } from '@skep/contract';
import { pollUntil } from '@skep/io/timers';
import { SwarmError, defined, formatHostPort } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { note, print, printObject, renderTable, type ListOptions } from '../../terminal/output.ts';
import { confirmOnTerminal } from '../../terminal/prompts.ts';
import { collect, type Command } from '../command.ts';
import { registerCertificates } from './certificates.ts';
import { registerDialStdio } from './dial-stdio.ts';

const START_TIMEOUT_MS = 15_000;

/** Registers `swarm docker`. */
export function registerDocker(program: Command): void {
  const docker = program.command('docker').description('manage remote access for Docker clients');
  docker
    .command('enable')
    .description('serve the Docker API over TLS on every manager, or change its settings')
    .examples('swarm docker enable', 'swarm docker enable --port 12376 --san swarm.example.com')
    .option('--port <tcp-port>', 'TCP port (default: 2376, or the previous port)')
    .option(
      '--san <name>',
      'additional DNS name or IP address in the server certificates (repeatable; replaces the previous names)',
      collect,
    )
    .handle<{ port?: string; san?: string[] }>(async ({ connection, options }) => {
      const port = options.port === undefined ? undefined : Number(options.port);
      const body = defined({ isEnabled: true, port, hosts: options.san });
      const { rev } = await connection.client.call('patchDockerListener', { body });
      await waitForListeners(connection, rev);
      note('Create a Docker context with: swarm docker context NAME');
    });
  docker
    .command('disable')
    .description('stop serving the Docker API over TLS; client certificates are kept')
    .examples('swarm docker disable')
    .handle(async ({ connection }) => {
      await connection.client.call('patchDockerListener', { body: { isEnabled: false } });
      print('The Docker API listener is disabled.');
    });
  docker
    .command('status')
    .description('show the TLS listener of each manager')
    .examples('swarm docker status')
    .option('--format <format>', 'output format: table, json, or a Go template', 'table')
    .handle<ListOptions>(async ({ connection, options: { format = 'table' } }) => {
      const listener = await connection.client.call('getDockerListener');
      if (format === 'table') {
        print(formatListener(listener));
      } else {
        printObject(listener, format);
      }
    });
  docker
    .command('rotate-ca')
    .description('replace the CA of the Docker API, which revokes all client certificates')
    .examples('swarm docker rotate-ca')
    .option('-y, --yes', 'do not prompt for confirmation')
    .handle<{ yes?: boolean }>(async ({ connection, options }) => {
      if (options.yes !== true) {
        await confirmOnTerminal('Every Docker client will need a new certificate. Replace the CA?');
      }
      const { rev } = await connection.client.call('rotateDockerCa');
      note('Replaced the CA, and revoked all client certificates.');
      await waitForListeners(connection, rev);
    });
  registerCertificates(docker);
  registerDialStdio(docker);
}

function formatListener({ isEnabled, port, hosts, endpoints }: DockerListenerView): string {
  if (!isEnabled) {
    return 'The Docker API listener is disabled. Enable it with: swarm docker enable';
  }
  const table = renderTable(
    ['MANAGER', 'ADDRESS', 'STATE'],
    endpoints.map(({ node, host, error }) => [node, `tcp://${formatHostPort(host, port)}`, error ?? 'ready']),
  );
  return hosts.length === 0 ? table : `${table}\nAdditional names: ${hosts.join(', ')}`;
}

/** Waits until every manager serves the settings of log index `rev`, and prints their state. */
async function waitForListeners({ client }: Connection, rev: number): Promise<void> {
  let listener = await client.call('getDockerListener');
  const isReady = await pollUntil(
    async () => {
      listener = await client.call('getDockerListener');
      return listener.rev >= rev && listener.endpoints.every(({ error }) => error === undefined);
    },
    { timeoutMs: START_TIMEOUT_MS, intervalMs: 200 },
  );
  print(formatListener(listener));
  if (!isReady) {
    throw new SwarmError(
      'failed_precondition',
      `the settings are saved, but some managers cannot be reached on port ${String(listener.port)}. Check their firewall and the log of swarmd. If another program uses the port, run "swarm docker enable --port PORT"`,
    );
  }
}
