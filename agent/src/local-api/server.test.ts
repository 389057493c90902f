import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { LocalApiServer, type LocalApiOptions } from './server.ts';

test.runIf(userInfo().uid === 0)('keeps a connection open without an idle timeout', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'skep-local-'));
  const path = join(directory, 'skep.sock');
  const server = new LocalApiServer({} as LocalApiOptions);
  onTestFinished(async () => {
    await server.close();
    rmSync(directory, { recursive: true });
  });
  await server.listen(path, { gid: 0, mode: 0o600 });
  const client = connect(path).setEncoding('utf8');
  client.write('GET /local/v1/unknown HTTP/1.1\r\nHost: skep\r\n\r\n');
  const [response] = (await once(client, 'data')) as [string];
  client.destroy();
  expect(response).toMatch(/^HTTP\/1.1 404 .*Connection: keep-alive/s);
  expect(response).not.toContain('timeout=');
});

test.runIf(userInfo().uid === 0)('audits a refused request to leave only as a failure', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'skep-local-'));
  const socketPath = join(directory, 'skep.sock');
  const entries: unknown[] = [];
  const server = new LocalApiServer({
    managerSocket: join(directory, 'absent.sock'),
    audit: { record: (entry: unknown) => entries.push(entry), flush: () => Promise.resolve() },
  } as unknown as LocalApiOptions);
  onTestFinished(async () => {
    await server.close();
    rmSync(directory, { recursive: true });
  });
  await server.listen(socketPath, { gid: 0, mode: 0o600 });
  const headers = { authorization: 'Bearer unknown' };
  await once(request({ socketPath, method: 'POST', path: '/local/v1/leave', headers }).end(), 'response');
  expect(entries).toEqual([expect.objectContaining({ detail: 'POST /leave', isFailed: true })]);
});
