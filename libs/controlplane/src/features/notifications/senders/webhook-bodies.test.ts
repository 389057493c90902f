import { describe, expect, test } from 'vitest';

import type { Message } from '../message.ts';
import { webhookBody } from './webhook-bodies.ts';

type Body = Readonly<Record<string, unknown>>;

interface Case {
  readonly message: Message;
  /** The complete body that version 0.2 sends for the message. */
  readonly released: Body;
  /** All other fields of the body. */
  readonly added: Body;
}

const ENVELOPE = { id: 'm1', atMs: 1_798_761_600_000, cluster: 'production' };
const WEB = { name: 'shop_web', stack: 'shop' };

const CASES: Readonly<Record<Message['state'], Case>> = {
  problem: {
    message: {
      ...ENVELOPE,
      state: 'problem',
      kind: 'service',
      severity: 'error',
      title: 'Down',
      lines: ['one', 'two'],
      next: 'Check the tasks.',
      command: 'swarm service ps shop_web',
      objects: [{ ...WEB, code: 'service.down' }],
    },
    released: {
      version: 1,
      ...ENVELOPE,
      state: 'problem',
      kind: 'service',
      severity: 'error',
      title: 'Down',
      lines: ['one', 'two'],
      next: 'Check the tasks.',
      command: 'swarm service ps shop_web',
      things: [{ ...WEB, code: 'service.down' }],
      text: 'Down\none\ntwo\n\nCheck the tasks.\nswarm service ps shop_web',
    },
    added: {
      status: 'firing',
      test: false,
      details: ['one', 'two'],
      remediation: 'Check the tasks.',
      objects: [{ ...WEB, code: 'service.down' }],
    },
  },
  over: {
    message: {
      ...ENVELOPE,
      state: 'over',
      kind: 'node',
      severity: 'error',
      title: 'Up',
      lines: [],
      objects: [{ name: 'h1' }],
    },
    released: {
      version: 1,
      ...ENVELOPE,
      state: 'over',
      kind: 'node',
      severity: 'error',
      title: 'Up',
      lines: [],
      things: [{ name: 'h1' }],
      text: 'Up',
    },
    added: { status: 'resolved', test: false, details: [], objects: [{ name: 'h1' }] },
  },
  news: {
    message: {
      ...ENVELOPE,
      state: 'news',
      kind: 'rollout',
      severity: 'info',
      title: 'Updated',
      lines: [],
      objects: [{ ...WEB, code: 'service.updated' }],
    },
    released: {
      version: 1,
      ...ENVELOPE,
      state: 'news',
      kind: 'rollout',
      severity: 'info',
      title: 'Updated',
      lines: [],
      things: [{ ...WEB, code: 'service.updated' }],
      text: 'Updated',
    },
    added: { status: 'info', test: false, details: [], objects: [{ ...WEB, code: 'service.updated' }] },
  },
  held: {
    message: { ...ENVELOPE, state: 'held', severity: 'warning', title: 'Limit', lines: ['30'], objects: [] },
    released: {
      version: 1,
      ...ENVELOPE,
      state: 'held',
      severity: 'warning',
      title: 'Limit',
      lines: ['30'],
      things: [],
      text: 'Limit\n30',
    },
    added: { status: 'suppressed', test: false, details: ['30'], objects: [] },
  },
  test: {
    message: { ...ENVELOPE, state: 'test', severity: 'info', title: 'Test', lines: ['ok'], objects: [] },
    released: {
      version: 1,
      ...ENVELOPE,
      state: 'test',
      severity: 'info',
      title: 'Test',
      lines: ['ok'],
      things: [],
      text: 'Test\nok',
    },
    added: { status: 'info', test: true, details: ['ok'], objects: [] },
  },
};

describe.each(Object.entries(CASES))('the JSON body for state %s', (_state, { message, released, added }) => {
  const body = JSON.parse(webhookBody(message, 'json')) as Body;
  const fieldsOf = (isReleased: boolean): Body =>
    Object.fromEntries(Object.entries(body).filter(([name]) => name in released === isReleased));

  test('has every released field with its released value', () => {
    expect(fieldsOf(true)).toEqual(released);
  });

  test('has the documented fields and no others', () => {
    expect(fieldsOf(false)).toEqual(added);
  });
});
