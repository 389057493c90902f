import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { expect, test } from 'vitest';

import { rejectPendingConnections } from './reject-pending.ts';

test("responds with 503 and the reason in Docker's error format", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-refuse-'));
  try {
    const path = join(folder, 'docker.sock');
    const rejecting = rejectPendingConnections([{ path }], 'listen-adr: unknown setting', 2000);
    await new Promise((resolve) => setTimeout(resolve, 50));
    const result = await new Promise<string>((resolve, reject) => {
      const outgoing = request({ socketPath: path, path: '/_ping', agent: false }, (response) => {
        resolve(text(response).then((body) => `${String(response.statusCode)} ${body}`));
      });
      outgoing.on('error', reject);
      outgoing.end();
    });
    expect(result).toMatch(/^503 .*"message":"listen-adr: unknown setting"/);
    await rejecting;
  } finally {
    rmSync(folder, { recursive: true });
  }
});
