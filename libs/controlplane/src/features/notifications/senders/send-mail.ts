import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { domainToASCII } from 'node:url';

import { withTimeout } from '@skep/io/timers';
import { SwarmError, errorMessage, formatHostPort } from '@skep/kernel';
import type { MailDestination } from '@skep/model';
import { createTransport } from 'nodemailer';

import type { ChannelCredentials } from '../../../cluster/credentials/channel-credentials.ts';
import type { Message } from '../message.ts';
import { resolveHost, type SendOptions } from './egress-policy.ts';
import { plainText } from './webhook-bodies.ts';

/** Sends a message by email. @throws SwarmError with a message for the user. */
export async function sendMail(
  destination: MailDestination,
  { password }: ChannelCredentials,
  message: Message,
  { egress, timeoutMs }: SendOptions,
): Promise<void> {
  const { host, port, security, username, from, to, caPem } = destination;
  const address = await resolveHost(host, egress);
  const name = greetingName(hostname(), from);
  const transport = createTransport({
    name,
    // Resolved above, so that the connection uses the address that was checked.
    host: address,
    port,
    secure: security === 'tls',
    requireTLS: security === 'starttls',
    ignoreTLS: security === 'none',
    ...(username === undefined ? {} : { auth: { user: username, pass: password ?? '' } }),
    connectionTimeout: timeoutMs,
    greetingTimeout: timeoutMs,
    socketTimeout: timeoutMs,
    tls: {
      ...(isIP(host) === 0 ? { servername: host } : {}),
      ...(caPem === undefined ? {} : { ca: caPem }),
    },
    disableFileAccess: true,
    disableUrlAccess: true,
  });
  const { cluster, title, id, atMs } = message;
  const mail = {
    from: { name: `Skep ${cluster}`, address: from },
    to: [...to],
    subject: `[${cluster}] ${title}`.slice(0, 200),
    text: `${plainText(message)}\n`,
    date: new Date(atMs),
    messageId: `<${id}@${name}>`,
    // Suppresses automatic replies (RFC 3834).
    headers: { 'Auto-Submitted': 'auto-generated' },
  };
  let rejected: readonly string[];
  try {
    ({ rejected } = await withTimeout(
      transport.sendMail(mail),
      timeoutMs,
      `${host} did not accept the email within ${String(timeoutMs / 1000)} seconds`,
    ));
  } catch (error) {
    throw error instanceof SwarmError ? error : toMailError(destination, error);
  } finally {
    transport.close();
  }
  if (rejected.length > 0) {
    throw new SwarmError(
      'failed_precondition',
      `${formatHostPort(host, port)} rejected the email for ${rejected.join(', ')}; the other recipients received it`,
      { details: { isPartlySent: true } },
    );
  }
}

/** The name for EHLO and message ids. Relays such as Google's reject a name that is not a public domain name. */
export function greetingName(hostName: string, from: string): string {
  const isQualified = /^([a-z\d-]+\.)+[a-z][a-z\d-]*$/i.test(hostName);
  return isQualified && !/\.(local|localdomain|localhost)$/i.test(hostName)
    ? hostName
    : domainToASCII(from.slice(from.lastIndexOf('@') + 1));
}

const CERTIFICATE_CODE = /SELF_SIGNED|UNABLE_TO_VERIFY|UNABLE_TO_GET_ISSUER|CERT_/;

interface MailError {
  readonly code?: string;
  /** The code of the system or of OpenSSL, which `code` replaces. */
  readonly originalCode?: string;
  readonly response?: string;
}

/** Converts an SMTP or TLS failure to an error that suggests a fix. */
function toMailError({ host, port, security, username = '' }: MailDestination, error: unknown): SwarmError {
  const { code = '', originalCode = '', response } = (error ?? {}) as MailError;
  const detail = (response ?? errorMessage(error)).replace(/\s+/g, ' ').slice(0, 200);
  const server = formatHostPort(host, port);
  if (CERTIFICATE_CODE.test(originalCode)) {
    return new SwarmError(
      'failed_precondition',
      `the certificate of ${server} is not trusted (${detail}): add its CA certificate to the channel`,
    );
  }
  if (code === 'EAUTH') {
    return new SwarmError(
      'failed_precondition',
      `${server} rejected the credentials of ${username}: ${detail}`,
    );
  }
  if (code === 'EENVELOPE') {
    return new SwarmError(
      'failed_precondition',
      `${server} rejected the sender or the recipients: ${detail}`,
    );
  }
  if (code === 'ETLS' || /^(ERR_SSL_|EPROTO$)/.test(originalCode)) {
    const other = security === 'tls' ? 'STARTTLS (port 587)' : 'implicit TLS (port 465)';
    return new SwarmError('failed_precondition', `TLS negotiation with ${server} failed: try ${other}`);
  }
  return response === undefined
    ? new SwarmError('unavailable', `cannot connect to ${server}: ${detail}`)
    : new SwarmError('failed_precondition', `${server} rejected the email: ${detail}`);
}
