import { createHmac } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { unescape as decoded } from 'node:querystring';

import { sendRequest } from '@skep/io/http';
import { SwarmError, errorMessage } from '@skep/kernel';
import type { WebhookDestination } from '@skep/model';

import type { ChannelCredentials } from '../../../cluster/credentials/channel-credentials.ts';
import type { Message } from '../message.ts';
import { assertAllowed, type SendOptions } from './egress-policy.ts';
import { webhookBody } from './webhook-bodies.ts';

/** The length of the response excerpt in an error message. */
const SHOWN_CHARS_MAX = 200;
/** More is read than shown, so that a secret is not cut in two and missed by the redaction. */
const RESPONSE_CHARS_MAX = 8192;
/** Shorter parts of a URL are not treated as secrets. */
const SECRET_CHARS_MIN = 5;

interface WebhookResponse {
  readonly status: number;
  readonly location: string | undefined;
  readonly text: string;
}

/** Sends a message to a webhook. @throws SwarmError with a message for the user, which never contains the URL. */
export async function sendWebhook(
  { form, host, caPem }: WebhookDestination,
  { url = '', signWith }: ChannelCredentials,
  message: Message,
  options: SendOptions,
): Promise<void> {
  const body = webhookBody(message, form);
  const headers = {
    'content-type': 'application/json',
    'content-length': String(Buffer.byteLength(body)),
    ...(signWith === undefined ? {} : { 'x-skep-signature-256': signatureOf(body, signWith) }),
  };
  await callUrl({ url, host, ca: caPem, method: 'POST', headers, body, remedies: REMEDIES }, options);
}

interface UrlCall {
  readonly url: string;
  readonly host: string;
  readonly ca: string | undefined;
  readonly method: 'GET' | 'POST';
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** By HTTP status. */
  readonly remedies?: Readonly<Record<number, string>>;
  /** What to remove from an error message. The default is the parts of the URL. */
  readonly secrets?: readonly string[];
  readonly responseCharsMax?: number;
}

/** Sends a request and returns the response body. @throws SwarmError with a message for the user, without secrets. */
export async function callUrl(
  { url, host, headers, remedies = {}, secrets, responseCharsMax = RESPONSE_CHARS_MAX, ...request }: UrlCall,
  { egress, timeoutMs }: SendOptions,
): Promise<string> {
  const address = new URL(url);
  assertAllowed(address.hostname, egress);
  const signal = AbortSignal.timeout(timeoutMs);
  const options = {
    ...request,
    headers: { ...headers, 'user-agent': 'skep' },
    lookup: egress.lookup,
    signal,
  };
  let result: WebhookResponse;
  try {
    result = await readResponse(await sendRequest(address, options), responseCharsMax);
  } catch (error) {
    const text = signal.aborted
      ? `${host} did not respond within ${String(timeoutMs / 1000)} seconds`
      : `cannot connect to ${host}: ${errorMessage(error)}`;
    throw new SwarmError('unavailable', text);
  }
  const text = (secrets ?? secretsOf(address)).reduce(
    (left, part) => left.replaceAll(part, '…'),
    result.text,
  );
  assertDelivered(host, { ...result, text }, remedies[result.status]);
  return result.text;
}

/** Servers often echo an unknown path, and the path of a webhook is its secret. */
function secretsOf({ pathname, search }: URL): string[] {
  return `${pathname}${search}`
    .split(/[/?&=]/)
    .flatMap((part) => [part, decoded(part)])
    .filter((part) => part.length >= SECRET_CHARS_MIN)
    .sort((a, b) => b.length - a.length);
}

export function signatureOf(body: string, key: string): string {
  return `sha256=${createHmac('sha256', key).update(body).digest('hex')}`;
}

async function readResponse(response: IncomingMessage, charsMax: number): Promise<WebhookResponse> {
  let text = '';
  for await (const chunk of response as AsyncIterable<Buffer>) {
    text += chunk.toString('utf8');
    if (text.length > charsMax) {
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

function assertDelivered(
  host: string,
  { status, location, text }: WebhookResponse,
  remedy: string | undefined,
): void {
  if (status >= 200 && status < 300) {
    return;
  }
  if (status >= 300 && status < 400) {
    // A redirect must not choose where the cluster sends requests.
    const to = location !== undefined && URL.canParse(location) ? ` to ${new URL(location).host}` : '';
    throw new SwarmError(
      'failed_precondition',
      `${host} redirects${to}: redirects are not followed, so use the final URL`,
    );
  }
  // The response is shown in terminals, so control characters are removed.
  const excerpt = text
    .replace(/\p{Cc}+/gu, ' ')
    .trim()
    .slice(0, SHOWN_CHARS_MAX);
  throw new SwarmError(
    'failed_precondition',
    `${host} returned HTTP ${String(status)}${excerpt === '' ? '' : ` (${excerpt})`}${remedy === undefined ? '' : `: ${remedy}`}`,
  );
}
