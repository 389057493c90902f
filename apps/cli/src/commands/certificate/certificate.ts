import type { CertificateView, Client } from '@skep/contract';
import { sleep } from '@skep/io/timers';
import { SwarmError, formatDurationMs, parseDurationMs, unwrap } from '@skep/kernel';
import { certificateFailureReason, explainReason } from '@skep/reasons';

import { terminalReader } from '../../terminal/locale.ts';
import {
  ago,
  note,
  noteWarnings,
  print,
  printList,
  printRaw,
  type ListOptions,
} from '../../terminal/output.ts';
import type { Command } from '../command.ts';
import { readPemFile } from './pem-file.ts';
import { registerSettings } from './settings.ts';

const POLL_MS = 300;

export function registerCertificate(program: Command): void {
  const group = program.command('certificate').description('manage the TLS certificates of domains');
  registerList(group);
  group
    .command('inspect <certificate...>')
    .description('show details of certificates, without their keys')
    .examples(
      'swarm certificate inspect app.example.com',
      "swarm certificate inspect --format '{{.chainPem}}' app.example.com",
    )
    .handleInspect(({ client }, certificate) => client.call('getCertificate', { params: { certificate } }));
  registerUpload(group);
  registerRenew(group);
  group
    .command('rm <certificate...>')
    .description('remove uploaded certificates, or automatic ones that no domain uses')
    .examples('swarm certificate rm shop')
    .handleRemove(({ client }, certificate) => client.call('removeCertificate', { params: { certificate } }));
  group
    .command('ca')
    .description('print the root certificate of the internal CA, which clients must trust for private names')
    .examples('swarm certificate ca > skep-ca.crt')
    .handle(async ({ connection }) => {
      printRaw((await connection.client.call('getCertificateAuthority', {})).certificatePem);
    });
  registerSettings(group);
}

function relativeTime(atMs: number | undefined, nowMs: number): string {
  return atMs !== undefined && atMs > nowMs ? `in ${formatDurationMs(atMs - nowMs)}` : ago(atMs, nowMs);
}

function registerList(group: Command): void {
  group
    .command('ls')
    .description('list certificates')
    .examples('swarm certificate ls')
    .listOptions('names')
    .handle<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listCertificates', {});
      const nowMs = Date.now();
      printList<CertificateView>(
        {
          items,
          header: ['NAME', 'SOURCE', 'STATE', 'HOSTS', 'EXPIRES', 'NEXT ATTEMPT'],
          row: ({ name, source, state, usedBy, hosts, notAfterMs, nextAttemptAtMs }) => [
            name,
            source,
            usedBy === undefined ? `${state} (unused)` : state,
            hosts.join(','),
            relativeTime(notAfterMs, nowMs),
            relativeTime(nextAttemptAtMs, nowMs),
          ],
          id: ({ name }) => name,
        },
        options,
      );
      if (options.format !== 'table' || options.quiet === true) {
        return;
      }
      if (items.length === 0) {
        note('No certificates. A service gets one when it has a domain.');
      }
      for (const { name, failure, usedBy } of items) {
        if (failure !== undefined && usedBy !== undefined) {
          note(`${name}: ${describeFailure(name, failure)}`);
        }
      }
    });
}

function describeFailure(host: string, failure: NonNullable<CertificateView['failure']>): string {
  const { headline, next } = explainReason(
    certificateFailureReason(host, failure),
    terminalReader(Date.now()),
  );
  return `${headline} ${next}`;
}

function registerUpload(group: Command): void {
  group
    .command('upload <name>')
    .description(
      'upload a certificate, or replace an uploaded one; it is used for all domains that it matches',
    )
    .examples('swarm certificate upload --cert fullchain.pem --key privkey.pem shop')
    .requiredOption('--cert <file>', 'PEM file with the certificate, followed by its intermediates')
    .option('--key <file>', 'PEM file with the unencrypted private key (default: the file of --cert)')
    .handle<{ readonly cert: string; readonly key?: string }>(async ({ connection, options, args }) => {
      const chainPem = readPemFile('--cert', options.cert);
      const keyPem = options.key === undefined ? chainPem : readPemFile('--key', options.key);
      const body = { name: args[0] ?? '', chainPem, keyPem };
      const { item, warnings } = await connection.client.call('uploadCertificate', { body });
      noteWarnings(warnings);
      print(item.name);
    });
}

function registerRenew(group: Command): void {
  group
    .command('renew <certificate...>')
    .description('obtain or renew automatic certificates now')
    .examples('swarm certificate renew app.example.com')
    .option('-d, --detach', 'do not wait for the result')
    .option('--timeout <duration>', 'maximum time to wait for each certificate', '10m')
    .handle<{ readonly detach?: boolean; readonly timeout: string }>(
      async ({ connection, options, args }) => {
        const timeoutMs = unwrap(parseDurationMs(options.timeout));
        for (const certificate of args) {
          const { item } = await connection.client.call('renewCertificate', { params: { certificate } });
          if (options.detach !== true) {
            await awaitAttempt(connection.client, item, timeoutMs);
          }
          print(item.name);
        }
      },
    );
}

/** Waits until the requested attempt has ended, which schedules the next one. @throws SwarmError if it failed. */
async function awaitAttempt(client: Client, { id, name }: CertificateView, timeoutMs: number): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    const current = await client.call('getCertificate', { params: { certificate: id } });
    const { nextAttemptAtMs, failure } = current;
    if (nextAttemptAtMs !== undefined && failure !== undefined) {
      throw new SwarmError(
        'failed_precondition',
        `failed to renew ${name}: ${describeFailure(name, failure)}`,
      );
    }
    if (nextAttemptAtMs !== undefined) {
      return;
    }
    if (performance.now() > deadlineMs) {
      throw new SwarmError(
        'deadline_exceeded',
        `${name} was not renewed within ${formatDurationMs(timeoutMs)}; the leader continues, see "swarm certificate ls"`,
      );
    }
    await sleep(POLL_MS);
  }
}
