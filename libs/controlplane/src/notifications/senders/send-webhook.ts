import { createHmac } from 'node:crypto';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { unescape as decoded } from 'node:querystring';

import { SwarmError, defined, errorMessage } from '@skep/kernel';
import type { WebhookPlace } from '@skep/model';

import type { Message } from '../message.ts';
import { assertReachable, type Reach } from './egress-policy.ts';
import type { ChannelKeys } from '../channel-credentials.ts';
import { webhookBody } from './webhook-bodies.ts';

/** What a person is shown of an answer. */
const SHOWN_CHARS_MAX = 200;
/** Read of an answer: more than is shown, so that no part of the address is cut in two and taken for something else. */
const ANSWER_CHARS_MAX = 8192;
/** Shorter parts of an address keep no secret. */
const KEY_CHARS_MIN = 5;

interface Answer {
  readonly status: number;
  readonly location: string | undefined;
  readonly text: string;
}

interface Sending {
  readonly reach: Reach;
  /** For all of it, the answer included. */
  readonly limitMs: number;
}

/** Sends a message to a webhook. @throws SwarmError that says in a sentence what went wrong, without the address. */
export async function sendWebhook(
  { form, host, caPem }: WebhookPlace,
  { url = '', signWith }: ChannelKeys,
  message: Message,
  { reach, limitMs }: Sending,
): Promise<void> {
  const address = new URL(url);
  assertReachable(address.hostname, reach);
  const body = webhookBody(message, form);
  const headers = {
    'content-type': 'application/json',
    'content-length': String(Buffer.byteLength(body)),
    'user-agent': 'skep',
    ...(signWith === undefined ? {} : { 'x-skep-signature-256': signatureOf(body, signWith) }),
  };
  const signal = AbortSignal.timeout(limitMs);
  const how = { method: 'POST', headers, agent: false, lookup: reach.lookup, signal } as const;
  let answer: Answer;
  try {
    answer = await new Promise<Answer>((resolve, reject) => {
      const request =
        address.protocol === 'https:'
          ? httpsRequest(address, defined({ ...how, ca: caPem }))
          : httpRequest(address, how);
      request.on('error', reject);
      request.on('response', (response) => {
        readAnswer(response).then(resolve, reject);
      });
      request.end(body);
    });
  } catch (error) {
    const text = signal.aborted
      ? `${host} did not respond within ${String(limitMs / 1000)} seconds`
      : `cannot connect to ${host}: ${errorMessage(error)}`;
    throw new SwarmError('unavailable', text);
  }
  assertTaken(host, { ...answer, text: withoutKeys(answer.text, address) });
}

/** Servers like to repeat the path that they do not know, and that of a webhook is its key. */
function withoutKeys(text: string, { pathname, search }: URL): string {
  return `${pathname}${search}`
    .split(/[/?&=]/)
    .flatMap((part) => [part, decoded(part)])
    .filter((part) => part.length >= KEY_CHARS_MIN)
    .sort((a, b) => b.length - a.length)
    .reduce((left, part) => left.replaceAll(part, '…'), text);
}

function signatureOf(body: string, key: string): string {
  return `sha256=${createHmac('sha256', key).update(body).digest('hex')}`;
}

async function readAnswer(response: IncomingMessage): Promise<Answer> {
  let text = '';
  for await (const chunk of response as AsyncIterable<Buffer>) {
    text += chunk.toString('utf8');
    if (text.length > ANSWER_CHARS_MAX) {
      break;
    }
  }
  return { status: response.statusCode ?? 0, location: response.headers.location, text };
}

const REMEDIES: Readonly<Record<number, string>> = {
  401: 'create a new webhook URL and update the channel',
  403: 'create a new webhook URL and update the channel',
  404: 'create a new webhook URL and update the channel',
  410: 'create a new webhook URL and update the channel',
  400: 'check that the channel uses the format that the receiver expects',
  429: 'rate limited; try again later',
};

function assertTaken(host: string, { status, location, text }: Answer): void {
  if (status >= 200 && status < 300) {
    return;
  }
  if (status >= 300 && status < 400) {
    // Whoever redirects must not choose where the cluster sends things.
    const to = location !== undefined && URL.canParse(location) ? ` to ${new URL(location).host}` : '';
    throw new SwarmError(
      'failed_precondition',
      `${host} redirects${to}: redirects are not followed, so use the final URL`,
    );
  }
  // What a server says is shown in terminals.
  const said = text
    .replace(/\p{Cc}+/gu, ' ')
    .trim()
    .slice(0, SHOWN_CHARS_MAX);
  const remedy = REMEDIES[status];
  throw new SwarmError(
    'failed_precondition',
    `${host} returned HTTP ${String(status)}${said === '' ? '' : ` (${said})`}${remedy === undefined ? '' : `: ${remedy}`}`,
  );
}
