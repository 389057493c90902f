import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer as createHttpServer } from 'node:http';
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
  const failure = fetchGitSource(source, directory, { signal, checkAddress: () => undefined }).catch(String);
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

test('a redirect does not reach a blocked address', async () => {
  const directory = await mkdtemp(`${tmpdir()}/skep-git-`);
  let requests = 0;
  const blocked = createHttpServer((_request, response) => {
    requests += 1;
    response.writeHead(404).end();
  }).listen(0, '127.0.0.2');
  await once(blocked, 'listening');
  const server = createHttpServer(({ url = '' }, response) => {
    const location = `http://127.0.0.2:${(blocked.address() as AddressInfo).port}${url}`;
    response.writeHead(302, { location }).end();
  }).listen(0, '127.0.0.1');
  onTestFinished(async () => {
    [blocked, server].forEach((each) => each.close());
    await rm(directory, { recursive: true });
  });
  await once(server, 'listening');
  const checkAddress = (_host: string, address: string): void => {
    if (address === '127.0.0.2') {
      throw new Error(`${address} is blocked`);
    }
  };
  const source = parseGitUrl(`http://127.0.0.1:${(server.address() as AddressInfo).port}/r.git`);
  await expect(fetchGitSource(source, directory, { checkAddress })).rejects.toThrow('127.0.0.2 is blocked');
  expect(requests).toBe(0);
});
