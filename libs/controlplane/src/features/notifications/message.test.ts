import { expect, test } from 'vitest';

import { NotificationKind } from '@skep/model';

import { readerFor } from '../../cluster/audit/utc-reader.ts';
import type { Notice } from './decide.ts';
import { renderMessage, filterNotice } from './message.ts';
import { plainText, webhookBody } from './senders/webhook-bodies.ts';

const envelope = { id: '1', atMs: 1, cluster: 'production' };
const down = (name: string, stack?: string) => ({
  name,
  ...(stack === undefined ? {} : { stack }),
  reason: { code: 'service.down', params: { self: name, healthy: '0', desired: '3' } },
});
const notice: Notice = { state: 'problem', kind: 'service', severity: 'error', items: [down('web', 'shop')] };

test('renders a single alert with its remediation, in the language of the channel', () => {
  expect(renderMessage(notice, envelope, readerFor('en'))).toMatchObject({
    title: 'web: Down, 0 of 3 running.',
    next: 'Check the service’s tasks.',
    command: 'swarm service ps web',
    objects: [{ name: 'web', stack: 'shop', code: 'service.down' }],
  });
  const over: Notice = { ...notice, state: 'over', items: [{ name: 'web' }] };
  expect(renderMessage(over, envelope, readerFor('fr')).title).toBe('web est rétabli');
});

test('lists ten of a hundred objects and counts the rest', () => {
  const items = Array.from({ length: 100 }, (_, index) => down(`s${String(index)}`));
  const { title, lines } = renderMessage({ ...notice, items }, envelope, readerFor('en'));
  expect(title).toBe('100 services are unhealthy');
  expect(lines).toHaveLength(11);
  expect(lines.at(-1)).toBe('and 90 more');
});

test.each(['en', 'fr'] as const)('every kind has a title in %s', (language) => {
  for (const state of ['problem', 'over', 'news'] as const) {
    for (const kind of NotificationKind.options) {
      const items = state === 'over' ? [{ name: 'a' }, { name: 'b' }] : [down('a'), down('b')];
      const titleOf = (count: number): string => {
        const some: Notice = { state, kind, severity: 'info', items: items.slice(0, count) };
        return renderMessage(some, envelope, readerFor(language)).title;
      };
      const isCountFirst = state !== 'over' || kind !== 'disk';
      expect(titleOf(2)).toMatch(isCountFirst ? /^2 [^{}]+$/ : /^[^{}]+ 2 [^{}]+$/);
      expect(titleOf(1)).toMatch(state === 'over' ? /\ba\b[^{}]*$/ : /^[^{}]+$/);
    }
  }
});

test('filters a notice by severity, kind and stack', () => {
  const two: Notice = { ...notice, items: [down('web', 'shop'), down('blog', 'blog')] };
  expect(filterNotice(two, { least: 'error' })).toEqual(two);
  expect(filterNotice({ ...two, severity: 'warning' }, { least: 'error' })).toBeUndefined();
  expect(filterNotice(two, { least: 'info', kinds: ['node'] })).toBeUndefined();
  expect(filterNotice(two, { least: 'info', stacks: ['blog'] })?.items.map(({ name }) => name)).toEqual([
    'blog',
  ]);
  expect(filterNotice(two, { least: 'info', stacks: ['other'] })).toBeUndefined();
  const node: Notice = { ...notice, kind: 'node' };
  expect(filterNotice(node, { least: 'info', stacks: ['other'] })).toEqual(node);
});

test('escapes markup and mentions in chat messages', () => {
  const named: Notice = { ...notice, items: [{ ...down('a_b*<!channel>&'), stack: 'x' }] };
  const message = renderMessage(named, envelope, readerFor('en'));
  const slack = JSON.parse(webhookBody(message, 'slack')) as { text: string };
  expect(slack.text).toContain('🔴 production: a_b*&lt;!channel&gt;&amp;: Down');
  const discord = JSON.parse(webhookBody(message, 'discord')) as {
    content: string;
    allowed_mentions: unknown;
  };
  expect(discord.content).toContain('a\\_b\\*<!channel\\>&: Down');
  expect(discord.allowed_mentions).toEqual({ parse: [] });
  const long = { ...message, lines: ['x'.repeat(5000)] };
  expect((JSON.parse(webhookBody(long, 'discord')) as { content: string }).content).toHaveLength(2000);
  expect(JSON.parse(webhookBody(message, 'json'))).toMatchObject({ version: 1, text: plainText(message) });
});

test('escapes control characters in names', () => {
  const name = 'a\u001b[2J\u009b\u202e\nb';
  const message = renderMessage(
    { ...notice, items: [down(name)] },
    { ...envelope, cluster: name },
    readerFor('en'),
  );
  const escaped = String.raw`a\u001b[2J\u009b\u202e\nb`;
  expect([message.cluster, message.objects[0]?.name]).toEqual([escaped, escaped]);
  expect(plainText(message)).not.toContain('\u001b');
});

test('the title of several missed runs names them', () => {
  const items = ['a', 'b'].map((name) => ({
    name,
    reason: { code: 'service.runMissed', params: { self: name, run: '1' } },
  }));
  const { title } = renderMessage({ ...notice, state: 'news', items }, envelope, readerFor('en'));
  expect(title).toBe('2 scheduled jobs missed a run');
});

test.each([
  ['deployment.failure', { why: 'exec: "mysql -phunter2": not found' }],
  ['manager.controller', { node: 'm1', error: 'exec: "mysql -phunter2": not found' }],
  ['engine.unknown', { raw: 'post_start hook "mysql -phunter2" failed' }],
])('masks a command line in the error of %s', (code, params) => {
  const item = { name: 'web', reason: { code, params: { self: 'web', ...params } } };
  for (const items of [[item], [item, item]]) {
    const text = plainText(renderMessage({ ...notice, items }, envelope, readerFor('en')));
    expect(text).toMatch(/exec|post_start/);
    expect(text).not.toContain('hunter2');
  }
});
