import type { HeartbeatView } from '@skep/contract';
import { SwarmError, defined, errorMessage, formatDurationMs, parseDurationMs, unwrap } from '@skep/kernel';

import { ago, note, print, printList, type ListOptions } from '../terminal/output.ts';
import { promptSecret } from '../terminal/prompts.ts';
import type { Command } from './command.ts';
import { readFirstLine, readText } from './read-bytes.ts';

export function registerHeartbeat(program: Command): void {
  const group = program.command('heartbeat').description('manage the heartbeat URL for an external monitor');
  registerSet(group);
  group
    .command('status')
    .description('show the heartbeat settings and the result of the last call')
    .examples('swarm heartbeat status')
    .listOptions('hosts')
    .handle<ListOptions>(async ({ connection, options }) => {
      const { item } = await connection.client.call('getHeartbeat', {});
      printList<HeartbeatView>(
        {
          items: item === null ? [] : [item],
          header: ['HOST', 'INTERVAL', 'LAST SENT', 'STATUS'],
          row: ({ host, intervalMs, sentAtMs, error }) => [
            host,
            formatDurationMs(intervalMs),
            ago(sentAtMs, Date.now()),
            error ?? (sentAtMs === undefined ? 'pending' : 'ok'),
          ],
          id: ({ host }) => host,
        },
        options,
      );
      if (item === null) {
        note('No heartbeat URL is set. Set one with: swarm heartbeat set');
      }
    });
  group
    .command('test')
    .description('call the heartbeat URL now')
    .examples('swarm heartbeat test')
    .handle(async ({ connection }) => {
      const { item } = await connection.client.call('testHeartbeat', {});
      print(`Heartbeat sent to ${item.host}.`);
    });
  group
    .command('rm')
    .description('remove the heartbeat URL')
    .examples('swarm heartbeat rm')
    .handle(async ({ connection }) => {
      await connection.client.call('removeHeartbeat', {});
      print('Heartbeat URL removed. Pause its monitor, or it will report an outage.');
    });
}

function registerSet(group: Command): void {
  group
    .command('set')
    .description('set and test the heartbeat URL (prompts for it, or reads it from stdin)')
    .examples('swarm heartbeat set --url-file url.txt', 'swarm heartbeat set --keep-url --interval 5m')
    .option('--url-file <file>', 'read the URL from a file')
    .option('--keep-url', 'keep the current URL and CA certificate')
    .option('--interval <duration>', 'time between calls, from 10s to 24h (default: unchanged, or 1m)')
    .option('--ca-file <file>', 'CA certificate of the monitor')
    .handle<{ urlFile?: string; keepUrl?: boolean; interval?: string; caFile?: string }>(
      async ({ connection: { client }, options: { urlFile, keepUrl = false, interval, caFile } }) => {
        if (keepUrl && (urlFile ?? caFile) !== undefined) {
          throw new SwarmError('invalid_argument', '--keep-url conflicts with --url-file and --ca-file');
        }
        const body = defined({
          intervalMs: interval === undefined ? undefined : Math.round(unwrap(parseDurationMs(interval))),
          caPem: caFile === undefined ? undefined : readText(caFile),
          url: keepUrl ? undefined : (readFirstLine(urlFile) ?? (await promptSecret('Heartbeat URL'))),
        });
        const { item } = await client.call('putHeartbeat', { body });
        await client.call('testHeartbeat', {}).catch((cause: unknown) => {
          throw new SwarmError(
            'failed_precondition',
            `the heartbeat URL was saved, but its test failed: ${errorMessage(cause)}`,
            { cause },
          );
        });
        print(
          `Heartbeat sent to ${item.host}. The leader repeats it every ${formatDurationMs(item.intervalMs)}.`,
        );
      },
    );
}
