import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';

import { expect, onTestFinished, test } from 'vitest';

import { fetchGitSource } from './git-source.ts';
import { parseGitUrl } from './git-url.ts';

async function startFetch(
  protocol: string,
  signal?: AbortSignal,
): Promise<{ socket: Socket; failure: Promise<string> }> {
  const directory = await mkdtemp(`${tmpdir()}/skep-git-`);
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(async () => {
    server.close();
    await rm(directory, { recursive: true });
  });
  await once(server, 'listening');
  const source = parseGitUrl(`${protocol}://127.0.0.1:${(server.address() as AddressInfo).port}/r.git`);
  const failure = fetchGitSource(source, directory, signal).catch(String);
  const [socket] = (await once(server, 'connection')) as [Socket];
  await once(socket, 'data');
  return { socket, failure };
}

test("cancelling a fetch also stops git's transport process", async () => {
  const cancel = new AbortController();
  const { socket, failure } = await startFetch('http', cancel.signal);
  cancel.abort();
  await once(socket, 'close');
  expect(await failure).toContain('cancelled');
});

test("a failure shows the cause, not only the last line of git's advice", async () => {
  const { socket, failure } = await startFetch('git');
  socket.end();
  expect(await failure).toContain('Could not read from remote repository');
});
