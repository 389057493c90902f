import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';

import { readerFor } from '../../../cluster/audit/utc-reader.ts';
import { testMessage } from '../message.ts';
import { DEFAULT_EGRESS } from './egress-policy.ts';
import { sendWebhook } from './send-webhook.ts';

const message = testMessage('team', { id: '1', atMs: 1, cluster: 'test' }, readerFor('en'));
const destination = { type: 'webhook', form: 'json', host: 'the hook' } as const;
let requests: (string | undefined)[];
let url: string;
/** Never responds. */
const server = createServer((request) => requests.push(request.url));

beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  url = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
});

beforeEach(() => {
  requests = [];
});

afterAll(() => {
  server.closeAllConnections();
  server.close();
});

test('does not connect to a blocked host', async () => {
  const egress = { ...DEFAULT_EGRESS, isBlocked: (host: string) => host === '127.0.0.1' };
  await expect(sendWebhook(destination, { url }, message, { egress, timeoutMs: 5000 })).rejects.toMatchObject(
    {
      code: 'invalid_argument',
    },
  );
  expect(requests).toEqual([]);
});

test('times out when the server does not respond', async () => {
  await expect(
    sendWebhook(destination, { url }, message, { egress: DEFAULT_EGRESS, timeoutMs: 300 }),
  ).rejects.toThrow('the hook did not respond within 0.3 seconds');
});
