import type { BodyOf, CertificateSettingsView, Client } from '@skep/contract';
import { SwarmError, defined, formatDurationMs, parseDurationMs } from '@skep/kernel';
import { DNS_API_NAMES } from '@skep/model/dns-apis';

import { noteWarnings, print, printObject } from '../../terminal/output.ts';
import { collect, type Command } from '../command.ts';
import { readSecretFile } from '../read-bytes.ts';
import { dnsProviderOf, type DnsProviderFlags } from './dns-provider-flags.ts';
import { readPemFile } from './pem-file.ts';

type SettingsPatch = BodyOf<'updateCertificateSettings'>;

/** The names for `--reset`, and their fields. */
const RESETTABLE = {
  directory: 'directoryUrl',
  email: 'email',
  'directory-ca-file': 'caPem',
  eab: 'externalAccount',
  'check-port': 'checkPort',
  resolver: 'resolvers',
  'dns-provider': 'dnsProvider',
  'dns-wait': 'dnsWaitMs',
} as const satisfies Record<string, keyof SettingsPatch>;

export interface SettingsFlags extends DnsProviderFlags {
  readonly directory?: string;
  readonly email?: string;
  readonly directoryCaFile?: string;
  readonly eabKeyId?: string;
  readonly eabHmacKeyFile?: string;
  readonly skipCheck?: boolean;
  readonly checkPort?: string;
  readonly resolver?: string[];
  readonly dnsForAllHosts?: boolean;
  readonly dnsWait?: string;
  readonly reset?: readonly string[];
}

export function registerSettings(group: Command): void {
  group
    .command('settings')
    .description('show or change the settings for automatic certificates')
    .examples(
      'swarm certificate settings',
      'swarm certificate settings --email ops@example.com',
      'swarm certificate settings --dns-provider cloudflare --dns-credentials-file token.txt --dns-test-domain example.com',
      'swarm certificate settings --dns-server ns1.example.com --tsig-key acme --tsig-secret-file tsig.txt',
      'swarm certificate settings --reset directory',
    )
    .option('--directory <https-url>', "ACME directory (default: Let's Encrypt)")
    .option('--email <email>', 'contact address of the ACME account')
    .option('--directory-ca-file <file>', 'CA certificates that verify a private directory')
    .option('--eab-key-id <text>', 'key ID for external account binding')
    .option('--eab-hmac-key-file <file>', 'file with the base64 HMAC key for external account binding')
    .option('--skip-check', 'order without checking DNS and the HTTP port first')
    .option('--no-skip-check', 'check DNS and the HTTP port before an order')
    .option('--check-port <number>', 'port on which the CA reaches the proxy (default: 80)')
    .option('--resolver <ip:port>', 'DNS server for the checks; the port is optional (repeatable)', collect)
    .option('--dns-provider <name>', `publish DNS-01 records at ${DNS_API_NAMES.join(', ')}`)
    .option('--dns-credentials-file <file>', "file with the provider's token, or with NAME=VALUE lines")
    .option('--dns-test-domain <domain>', 'a domain at the provider, with which the credentials are tested')
    .option(
      '--dns-server <host:port>',
      'publish DNS-01 records on this RFC 2136 server; the port is optional',
    )
    .option('--tsig-key <name>', 'name of the TSIG key')
    .option('--tsig-algorithm <hmac-sha256|hmac-sha384|hmac-sha512>', 'TSIG algorithm (default: hmac-sha256)')
    .option('--tsig-secret-file <file>', 'file with the base64 TSIG secret')
    .option('--dns-hook <name>', 'publish DNS-01 records by running skep-dns-NAME on the managers')
    .option('--dns-for-all-hosts', 'use DNS-01 for all hosts')
    .option('--no-dns-for-all-hosts', 'use DNS-01 only for wildcards')
    .option('--dns-wait <duration>', 'wait this long after publishing a record, instead of checking DNS')
    .option(
      '--reset <name>',
      `restore a default: ${Object.keys(RESETTABLE).join(', ')} (repeatable)`,
      collect,
    )
    .option(
      '--format <format>',
      "output format: text, json, or a Go template such as '{{.directoryUrl}}'",
      'text',
    )
    .handle<SettingsFlags & { readonly format: string }>(async ({ connection: { client }, options }) => {
      const body = settingsPatchOf(options);
      const settings =
        Object.keys(body).length === 0
          ? await client.call('getCertificateSettings', {})
          : (await client.call('updateCertificateSettings', { body })).item;
      if (options.format === 'text') {
        print(renderSettings(settings));
      } else {
        printObject(settings, options.format);
      }
      if (body.dnsProvider) {
        await warnOfMissingProgram(client);
      }
    });
}

/** The settings are saved, so a failed request must not fail the command. */
async function warnOfMissingProgram(client: Client): Promise<void> {
  const { program, managers = [] } = (await client.call('getDnsProgram', {}).catch(() => undefined)) ?? {};
  const nodes = managers.flatMap(({ node, isInstalled }) => (isInstalled ? [] : node)).join(', ');
  if (program !== undefined && nodes !== '') {
    noteWarnings([
      `DNS provider: ${program.names.join(' or ')} is not installed on ${nodes}; ${program.remedy}`,
    ]);
  }
}

const invalid = (message: string): SwarmError => new SwarmError('invalid_argument', message);

/** Converts the flags to a request. It is empty if they change nothing. */
export function settingsPatchOf(flags: SettingsFlags): SettingsPatch {
  const { directoryCaFile, checkPort, dnsWait } = flags;
  if (checkPort !== undefined && !(/^[1-9]\d*$/.test(checkPort) && Number(checkPort) <= 65_535)) {
    throw invalid(`--check-port: "${checkPort}" is not a port; use 1 to 65535`);
  }
  const waitMs = dnsWait === undefined ? undefined : parseDurationMs(dnsWait);
  if (waitMs?.ok === false) {
    throw invalid(`--dns-wait: ${waitMs.error.message}`);
  }
  const patch = defined<SettingsPatch>({
    directoryUrl: flags.directory,
    email: flags.email,
    caPem: directoryCaFile === undefined ? undefined : readPemFile('--directory-ca-file', directoryCaFile),
    externalAccount: externalAccountOf(flags),
    skipCheck: flags.skipCheck,
    checkPort: checkPort === undefined ? undefined : Number(checkPort),
    resolvers: flags.resolver,
    dnsProvider: dnsProviderOf(flags),
    dnsForAllHosts: flags.dnsForAllHosts,
    dnsWaitMs: waitMs && Math.round(waitMs.value),
  });
  for (const name of flags.reset ?? []) {
    const field = Object.entries(RESETTABLE).find(([key]) => key === name)?.[1];
    if (field === undefined) {
      throw invalid(`--reset: unknown setting "${name}"; use ${Object.keys(RESETTABLE).join(', ')}`);
    }
    if ((patch[field] ?? undefined) !== undefined) {
      throw invalid(`--reset: ${name} is also set by another flag; remove one of them`);
    }
    patch[field] = null;
  }
  return patch;
}

function externalAccountOf({ eabKeyId, eabHmacKeyFile }: SettingsFlags): SettingsPatch['externalAccount'] {
  if (eabKeyId === undefined && eabHmacKeyFile === undefined) {
    return undefined;
  }
  if (eabKeyId === undefined || eabHmacKeyFile === undefined) {
    throw invalid('external account binding requires both --eab-key-id and --eab-hmac-key-file');
  }
  return { keyId: eabKeyId, hmacKey: readSecretFile('--eab-hmac-key-file', eabHmacKeyFile).trim() };
}

function describeProvider({ dnsProvider: provider, dnsApi }: CertificateSettingsView): string {
  if (provider === undefined) {
    return dnsApi === undefined ? 'none' : `${dnsApi.name} (tested with ${dnsApi.testDomain})`;
  }
  return provider.type === 'hook'
    ? `skep-dns-${provider.name}`
    : `${provider.server} (RFC 2136, key ${provider.keyName}, ${provider.algorithm})`;
}

function renderSettings(settings: CertificateSettingsView): string {
  const { externalAccount, dnsWaitMs } = settings;
  const rows = {
    Directory: settings.directoryUrl,
    'Directory CA': settings.caPem === undefined ? 'system' : 'custom',
    Email: settings.email ?? 'none',
    'External account': externalAccount?.keyId ?? 'none',
    'Check before order': settings.skipCheck ? 'off' : `DNS and port ${String(settings.checkPort)}`,
    Resolvers: settings.resolvers.join(', ') || 'system',
    'DNS provider': describeProvider(settings),
    'DNS-01 for': settings.dnsForAllHosts ? 'all hosts' : 'wildcards',
    'DNS wait': dnsWaitMs === undefined ? 'until published' : formatDurationMs(dnsWaitMs),
  };
  return Object.entries(rows)
    .map(([label, value]) => `${`${label}:`.padEnd(21)}${value}`)
    .join('\n');
}
