import type { AuditDestinationView } from '@skep/contract';
import { SwarmError, defined, errorMessage } from '@skep/kernel';

import { ago, note, print, printList, type ListOptions } from '../../terminal/output.ts';
import { promptSecret } from '../../terminal/prompts.ts';
import type { Command } from '../command.ts';
import { readFirstLine, readText } from '../read-bytes.ts';

interface SetOptions {
  readonly url?: string;
  readonly urlFile?: string;
  readonly signingKeyFile?: string;
  readonly caFile?: string;
}

export function registerForward(audit: Command): void {
  const group = audit.command('forward').description('forward the audit log to syslog servers and webhooks');
  registerSet(group);
  group
    .command('ls')
    .description('list destinations and their progress')
    .examples('swarm audit forward ls')
    .listOptions('names')
    .handle<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listAuditDestinations', {});
      const header = ['NAME', 'PROTOCOL', 'HOST', 'PENDING', 'LOST', 'LAST SENT', 'STATUS'];
      printList<AuditDestinationView>({ items, header, row: toRow, id: ({ name }) => name }, options);
      if (items.length === 0) {
        note(
          'The audit log is not forwarded. Add a destination with: swarm audit forward set NAME --url tls://HOST:6514',
        );
      }
    });
  group
    .command('test')
    .description('write an audit entry, and send the waiting entries now')
    .examples('swarm audit forward test siem')
    .argument('<name>', 'name of the destination')
    .handle(async ({ connection, args: [destination = ''] }) => {
      const { item } = await connection.client.call('testAuditDestination', { params: { destination } });
      print(`Test entry sent to ${item.host}.`);
    });
  group
    .command('rm')
    .description('stop forwarding to destinations')
    .examples('swarm audit forward rm siem')
    .argument('<name...>', 'names of the destinations')
    .handleRemove(({ client }, destination) =>
      client.call('removeAuditDestination', { params: { destination } }),
    );
}

function registerSet(group: Command): void {
  group
    .command('set')
    .description('add or replace a destination, and test it')
    .examples(
      'swarm audit forward set siem --url tls://logs.example.com:6514 --ca-file ca.pem',
      'swarm audit forward set archive --url-file url.txt --signing-key-file key.txt',
    )
    .argument('<name>', 'name of the destination')
    .option('--url <text>', 'tls://, tcp:// or udp://HOST:PORT for syslog, or the URL of a webhook')
    .option('--url-file <file>', 'read the URL from a file')
    .option('--signing-key-file <file>', 'read the signing key of a webhook from a file (default: prompt)')
    .option('--ca-file <file>', 'CA certificate of the receiver')
    .handle<SetOptions>(async ({ connection: { client }, options, args: [destination = ''] }) => {
      const url = options.url ?? readFirstLine(options.urlFile);
      if (url === undefined || (options.url !== undefined && options.urlFile !== undefined)) {
        throw new SwarmError('invalid_argument', 'specify either --url or --url-file');
      }
      const caPem = options.caFile === undefined ? undefined : readText(options.caFile);
      const signingKey =
        readFirstLine(options.signingKeyFile) ??
        (/^https?:/.test(url) ? await promptSecret('Signing key') : undefined);
      const params = { destination };
      const { item } = await client.call('putAuditDestination', {
        params,
        body: defined({ url, signingKey, caPem }),
      });
      await client.call('testAuditDestination', { params }).catch((cause: unknown) => {
        throw new SwarmError(
          'failed_precondition',
          `the destination was saved, but its test failed: ${errorMessage(cause)}`,
          { cause },
        );
      });
      print(`New audit entries are forwarded to ${item.host}.`);
    });
}

function toRow({ name, protocol, host, pending, lost, sentAtMs, error }: AuditDestinationView): string[] {
  const status = error ?? (sentAtMs === undefined && pending !== 0 ? 'pending' : 'ok');
  return [
    name,
    protocol,
    host,
    String(pending ?? ''),
    String(lost?.count ?? 0),
    ago(sentAtMs, Date.now()),
    status,
  ];
}
