import type { BodyOf, NotificationChannelView } from '@skep/contract';
import { SwarmError, defined, parseHostPort } from '@skep/kernel';
import { NotificationKind } from '@skep/model';

import { terminalLanguage } from '../terminal/locale.ts';
import { ago, note, print, printList, type ListOptions } from '../terminal/output.ts';
import { promptSecret } from '../terminal/prompts.ts';
import { collect, type Command } from './command.ts';
import { readFirstLine, readText } from './read-bytes.ts';

type Body = BodyOf<'putNotificationChannel'>;
type Destination = Body['destination'];
type WebhookFormat = Extract<Destination, { type: 'webhook' }>['format'];
type Security = Extract<Destination, { type: 'email' }>['security'];

export interface ChannelOptions {
  readonly webhook?: WebhookFormat;
  readonly urlFile?: string;
  readonly signingKeyFile?: string;
  readonly smtp?: string;
  readonly security?: Security;
  readonly username?: string;
  readonly passwordFile?: string;
  readonly from?: string;
  readonly to?: readonly string[];
  readonly caFile?: string;
  readonly minSeverity?: Body['minSeverity'];
  readonly language?: Body['language'];
  readonly kind?: readonly string[];
  readonly stack?: readonly string[];
}

/** The secrets of a channel, read from files or a prompt. */
export interface ChannelSecrets {
  readonly url?: string | undefined;
  readonly signingKey?: string | undefined;
  readonly password?: string | undefined;
  readonly caPem?: string | undefined;
}

const PORTS: Readonly<Record<Security, number>> = { tls: 465, starttls: 587, none: 25 };

export function registerNotification(program: Command): void {
  const group = program
    .command('notification')
    .description('manage notification channels (webhooks and email)');
  registerSet(group);
  group
    .command('ls')
    .description('list notification channels and their delivery status')
    .examples('swarm notification ls')
    .listOptions('names')
    .handle<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listNotificationChannels', {});
      const nowMs = Date.now();
      printList<NotificationChannelView>(
        {
          items,
          header: ['NAME', 'DESTINATION', 'MIN SEVERITY', 'LAST SENT', 'STATUS'],
          row: (item) => [
            item.name,
            formatDestination(item),
            item.minSeverity,
            ago(item.sentAtMs, nowMs),
            statusOf(item),
          ],
          id: ({ name }) => name,
        },
        options,
      );
    });
  group
    .command('test <channel>')
    .description('send a test message to a notification channel')
    .examples('swarm notification test team')
    .handle(async ({ connection, args: [channel = ''] }) => {
      const { item } = await connection.client.call('testNotificationChannel', { params: { channel } });
      print(`Test message sent to ${formatDestination(item)}.`);
    });
  group
    .command('rm <channel...>')
    .description('remove notification channels')
    .examples('swarm notification rm team')
    .handleRemove(({ client }, channel) => client.call('removeNotificationChannel', { params: { channel } }));
}

function statusOf({ error, waiting }: NotificationChannelView): string {
  return error ?? (waiting > 0 ? `${String(waiting)} waiting` : 'ok');
}

function formatDestination({ destination }: NotificationChannelView): string {
  return destination.type === 'webhook'
    ? `${destination.format} webhook at ${destination.host}`
    : destination.to.join(', ');
}

function registerSet(group: Command): void {
  group
    .command('set <channel>')
    .description(
      'create or replace a notification channel (prompts for a missing webhook URL or SMTP password, or reads it from stdin)',
    )
    .examples(
      'swarm notification set --webhook slack --url-file url.txt team',
      'swarm notification set --smtp mail.example.com --username skep --from skep@example.com --to ops@example.com --min-severity error mail',
    )
    .option(
      '--webhook <json|slack|discord>',
      'send to a webhook in this message format (use slack for Mattermost)',
    )
    .option('--url-file <file>', 'read the webhook URL from a file')
    .option('--signing-key-file <file>', 'sign webhook requests with the key in a file (HMAC-SHA256)')
    .option(
      '--smtp <host:port>',
      'send email through this SMTP server (default port: 587 for starttls, 465 for tls, 25 for none)',
    )
    .option('--security <tls|starttls|none>', 'SMTP connection security (default: starttls)')
    .option('--username <name>', 'SMTP username')
    .option('--password-file <file>', 'read the SMTP password from a file')
    .option('--from <email>', 'sender address')
    .option('--to <email>', 'recipient address (repeatable)', collect)
    .option('--ca-file <file>', 'CA certificate of the webhook or SMTP server')
    .option('--min-severity <info|warning|error>', 'lowest severity to send (default: warning)')
    .option('--language <en|fr>', 'language of the messages (default: from your locale)')
    .option(
      `--kind <${NotificationKind.options.join('|')}>`,
      'send only alerts of this kind (repeatable)',
      collect,
    )
    .option('--stack <name>', 'send service alerts only for this stack (repeatable)', collect)
    .handle<ChannelOptions>(async ({ connection, options, args: [channel = ''] }) => {
      const { items } = await connection.client.call('listNotificationChannels', {});
      const existing = items.find(({ name }) => name === channel);
      const secrets = await readSecrets(options, existing);
      const body = toChannel(options, secrets, terminalLanguage());
      await connection.client.call('putNotificationChannel', { params: { channel }, body });
      print(`Notification channel ${channel} saved. Test it with: swarm notification test ${channel}`);
      noteKeptSecret(body.destination);
    });
}

/** A secret on stdin is not read if the channel already has one. */
function noteKeptSecret(destination: Destination): void {
  if (destination.type === 'webhook') {
    if (destination.url === undefined) {
      note('The webhook URL is unchanged. To replace it, use --url-file.');
    }
  } else if (destination.username !== undefined && destination.password === undefined) {
    note('The SMTP password is unchanged. To replace it, use --password-file.');
  }
}

/** Reads secrets from files. Prompts for a missing one unless the channel already has it. */
async function readSecrets(
  options: ChannelOptions,
  existing: NotificationChannelView | undefined,
): Promise<ChannelSecrets> {
  const { webhook, urlFile, signingKeyFile, smtp, username, passwordFile, caFile } = options;
  const needsUrl = webhook !== undefined && urlFile === undefined && existing?.destination.type !== 'webhook';
  const needsPassword =
    smtp !== undefined &&
    username !== undefined &&
    passwordFile === undefined &&
    !isSameAccount(options, existing);
  return {
    url: needsUrl ? await promptSecret('Webhook URL') : readFirstLine(urlFile),
    signingKey: readFirstLine(signingKeyFile),
    password: needsPassword
      ? await promptSecret(`Password for ${username} at ${smtp}`)
      : readFirstLine(passwordFile),
    caPem: caFile === undefined ? undefined : readText(caFile),
  };
}

/** Whether the stored password applies. Managers reuse it only for the same server and account. */
function isSameAccount(
  { smtp = '', security = 'starttls', username, caFile }: ChannelOptions,
  existing: NotificationChannelView | undefined,
): boolean {
  const server = parseHostPort(smtp);
  return (
    existing?.destination.type === 'email' &&
    server.ok &&
    existing.destination.host === server.value.host &&
    existing.destination.port === (server.value.port ?? PORTS[security]) &&
    existing.destination.username === username &&
    existing.destination.caPem === (caFile === undefined ? undefined : readText(caFile))
  );
}

/** Converts flags to a channel. @throws SwarmError `invalid_argument` that names the missing flag. */
export function toChannel(
  options: ChannelOptions,
  secrets: ChannelSecrets,
  defaultLanguage: Body['language'],
): Body {
  const { webhook, smtp, minSeverity = 'warning', language = defaultLanguage, kind, stack } = options;
  if ((webhook === undefined) === (smtp === undefined)) {
    throw new SwarmError(
      'invalid_argument',
      'specify exactly one destination: --webhook, or --smtp with --from and --to',
    );
  }
  const destination = webhook === undefined ? toEmail(options, secrets) : toWebhook(webhook, secrets);
  // The option parser has validated the values.
  const kinds = kind as Body['kinds'];
  return defined({
    destination,
    minSeverity,
    language,
    kinds,
    stacks: stack === undefined ? undefined : [...stack],
  });
}

function toWebhook(format: WebhookFormat, { url, signingKey, caPem }: ChannelSecrets): Destination {
  return defined({ type: 'webhook' as const, format, url, signingKey, caPem });
}

function toEmail(
  { smtp = '', security = 'starttls', username, from, to }: ChannelOptions,
  { password, caPem }: ChannelSecrets,
): Destination {
  if (from === undefined || to === undefined) {
    throw new SwarmError('invalid_argument', '--smtp requires --from and --to');
  }
  const server = parseHostPort(smtp);
  if (!server.ok) {
    throw new SwarmError('invalid_argument', `--smtp: ${server.error.message}`);
  }
  const { host, port = PORTS[security] } = server.value;
  return defined({
    type: 'email' as const,
    host,
    port,
    security,
    username,
    password: username === undefined ? undefined : password,
    from,
    to: [...to],
    caPem,
  });
}
