import { setTimeout as delay } from 'node:timers/promises';

import type { EventView } from '@skep/contract';
import { SwarmError, errorMessage } from '@skep/kernel';
import { describeEvent } from '@skep/reasons';

import type { Connection } from '../../connection/connection.ts';
import { hostInfo } from '../../connection/host-info.ts';
import { terminalReader } from '../../terminal/locale.ts';
import { print, printJson, printObject, type ListOptions } from '../../terminal/output.ts';
import { sanitizeLine } from '../../terminal/sanitize.ts';
import { VERSION } from '../../version.ts';
import type { Command } from '../command.ts';
import { registerDoctor } from '../doctor/doctor.ts';
import { registerDisk } from './disk.ts';
import { registerTop } from './top.ts';

interface EventsOptions {
  readonly follow?: boolean;
  readonly limit?: string;
  readonly format?: string;
}

/** Registers `swarm events`, `top`, `system`, `version` and `doctor`. */
export function registerSystem(program: Command): void {
  program
    .command('events')
    .description('show cluster events, oldest first')
    .examples('swarm events --follow')
    .option('-f, --follow', 'follow new events')
    .option('-n, --limit <count>', 'number of most recent events to show', '50')
    .option(
      '--format <format>',
      'output format: table, json (one object per line), or a Go template',
      'table',
    )
    .handle<EventsOptions>(({ connection, options }) => printEvents(connection, options));
  registerTop(program);
  registerDisk(program);
  program
    .command('version')
    .description('show the client and server versions')
    .examples('swarm version')
    .option('--format <format>', 'output format: table, json, or a Go template', 'table')
    .handle<ListOptions>(({ connection, options }) => printVersions(connection, options));
  registerDoctor(program);
}

async function printVersions(connection: Connection, { format = 'table' }: ListOptions): Promise<void> {
  const server = await serverVersion(connection).catch((error: unknown) => ({ error: errorMessage(error) }));
  const versions = { client: { version: VERSION }, server };
  if (format !== 'table') {
    printObject(versions, format);
    return;
  }
  print(`Client: ${VERSION}`);
  if ('error' in server) {
    throw new SwarmError('unavailable', `cannot get the server version: ${server.error}`);
  }
  print(`Server: ${server.version} (${server.node})`);
}

/** Returns the version of the local swarmd, which need not be in a cluster, or of the manager in a remote context. */
async function serverVersion(connection: Connection): Promise<{ version: string; node: string }> {
  if (connection.target.kind === 'socket') {
    const { version = '', hostname = '' } = await hostInfo(connection);
    return { version, node: hostname };
  }
  const { build, node } = await connection.client.call('getHealth', {});
  return { version: build, node: node.name };
}

async function printEvents(
  connection: Connection,
  { follow, limit = '50', format = 'table' }: EventsOptions,
): Promise<void> {
  let lastId = '';
  for (;;) {
    const count = lastId === '' ? Math.min(1000, Math.max(1, Number(limit))) : 1000;
    const { items } = await connection.client.call('listEvents', { query: { limit: count } });
    const printed = items.findIndex(({ id }) => id === lastId);
    const fresh = printed === -1 ? items : items.slice(0, printed);
    lastId = items[0]?.id ?? lastId;
    for (const event of fresh.toReversed()) {
      printEvent(event, format);
    }
    if (follow !== true) {
      return;
    }
    await delay(1000);
  }
}

function printEvent(event: EventView, format: string): void {
  if (format === 'json') {
    printJson(event, 0);
  } else if (format === 'table') {
    const { atMs, severity, action: verb } = event;
    const message = describeEvent(event, terminalReader(Date.now())) ?? event.message;
    print(
      `${new Date(atMs).toISOString()}  ${severity.padEnd(7)}  ${verb.padEnd(22)}  ${sanitizeLine(message)}`,
    );
  } else {
    printObject(event, format);
  }
}
