import type { WebhookFormat } from '@skep/model';

import type { Message } from '../message.ts';

/** Increases when a field is removed or changes its meaning. New fields may be added at any time. */
const BODY_VERSION = 1;
const MARKS = { problem: '🔴', over: '🟢', news: '🔵', held: '🟠', test: '🔵' } as const;
/** Discord rejects longer messages. Slack truncates at 40,000. */
const CHAT_CHARS_MAX = 2000;

type Status = 'firing' | 'resolved' | 'info' | 'suppressed';

const STATUSES: Readonly<Record<Message['state'], Status>> = {
  problem: 'firing',
  over: 'resolved',
  news: 'info',
  held: 'suppressed',
  test: 'info',
};

/** Returns the request body in the format of the receiver. */
export function webhookBody(message: Message, format: WebhookFormat): string {
  switch (format) {
    case 'json':
      return JSON.stringify(jsonFields(message));
    case 'slack':
      return JSON.stringify({ text: chatText(message, escapeSlack) });
    case 'discord':
      // Names in a message must not mention users.
      return JSON.stringify({ content: chatText(message, escapeMarkdown), allowed_mentions: { parse: [] } });
  }
}

/** The fields of a `json` body. Fields that are undefined are omitted. */
function jsonFields(message: Message): Readonly<Record<string, unknown>> {
  const { id, atMs, cluster, state, kind, severity, title, lines, next, command, objects } = message;
  return {
    version: BODY_VERSION,
    id,
    atMs,
    cluster,
    status: STATUSES[state],
    test: state === 'test',
    kind,
    severity,
    title,
    details: lines,
    remediation: next,
    command,
    objects,
    text: plainText(message),
  };
}

/** Returns the email body, which is also the `text` field of a JSON webhook. */
export function plainText({ title, lines, next, command }: Message): string {
  return [
    title,
    ...lines,
    ...(next === undefined ? [] : ['', next]),
    ...(command === undefined ? [] : [command]),
  ].join('\n');
}

function chatText(message: Message, escape: (text: string) => string): string {
  const { state, cluster, title, lines, next, command } = message;
  const mark = state === 'problem' && message.severity === 'warning' ? '🟠' : MARKS[state];
  const text = [
    `${mark} ${escape(`${cluster}: ${title}`)}`,
    ...lines.map(escape),
    ...(next === undefined ? [] : [escape(next)]),
    ...(command === undefined ? [] : [`\`${command.replaceAll('`', '')}\``]),
  ].join('\n');
  return text.length > CHAT_CHARS_MAX ? `${text.slice(0, CHAT_CHARS_MAX - 1)}…` : text;
}

function escapeSlack(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}

function escapeMarkdown(text: string): string {
  return text.replace(/[\\*_~`|>]/g, '\\$&');
}
