import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { forwardSshAgent } from './ssh-socket.ts';

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skep-session-'));
});

afterEach(() => {
  rmSync(root, { recursive: true });
});

test('each client gets its own connection to the agent, and closing removes the socket', async () => {
  const agents: PassThrough[] = [];
  const open = (): PassThrough => {
    const agent = new PassThrough();
    agents.push(agent);
    return agent;
  };
  const socket = join(root, 'agent');
  const close = await forwardSshAgent(socket, open);
  const responses = ['one', 'two'].map((word) => text(connect(socket).end(word)));
  expect(await Promise.all(responses)).toEqual(['one', 'two']);
  expect(agents).toHaveLength(2);
  const held = connect(socket);
  await new Promise((resolve) => held.write('x', resolve));
  const closed = new Promise((resolve) => held.on('error', () => undefined).once('close', resolve));
  await close();
  await closed;
  expect(readdirSync(root)).toEqual([]);
});
