import { expect, test } from 'vitest';

import type { Message } from '../message.ts';
import { webhookBody } from './webhook-bodies.ts';

type Body = Readonly<Record<string, unknown>>;

interface Case {
  readonly message: Message;
  readonly body: Body;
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
    body: {
      version: 1,
      ...ENVELOPE,

      kind: 'service',
      severity: 'error',
      title: 'Down',

      command: 'swarm service ps shop_web',

      text: 'Down\none\ntwo\n\nCheck the tasks.\nswarm service ps shop_web',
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
    body: {
      version: 1,
      ...ENVELOPE,

      kind: 'node',
      severity: 'error',
      title: 'Up',

      text: 'Up',
      status: 'resolved',
      test: false,
      details: [],
      objects: [{ name: 'h1' }],
    },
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
    body: {
      version: 1,
      ...ENVELOPE,

      kind: 'rollout',
      severity: 'info',
      title: 'Updated',

      text: 'Updated',
      status: 'info',
      test: false,
      details: [],
      objects: [{ ...WEB, code: 'service.updated' }],
    },
  },
  held: {
    message: { ...ENVELOPE, state: 'held', severity: 'warning', title: 'Limit', lines: ['30'], objects: [] },
    body: {
      version: 1,
      ...ENVELOPE,

      severity: 'warning',
      title: 'Limit',

      text: 'Limit\n30',
      status: 'suppressed',
      test: false,
      details: ['30'],
      objects: [],
    },
  },
  test: {
    message: { ...ENVELOPE, state: 'test', severity: 'info', title: 'Test', lines: ['ok'], objects: [] },
    body: {
      version: 1,
      ...ENVELOPE,

      severity: 'info',
      title: 'Test',

      text: 'Test\nok',
      status: 'info',
      test: true,
      details: ['ok'],
      objects: [],
    },
  },
};

test.each(Object.entries(CASES))(
  'the JSON body for state %s has the documented fields',
  (_state, { message, body }) => {
    expect(JSON.parse(webhookBody(message, 'json'))).toEqual(body);
  },
);
