import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';

import { expect, onTestFinished, test } from 'vitest';

import { unwrap } from '@skep/kernel';
import { RegistryClient, parseReference } from '@skep/oci';

import { listImageTags } from './image-tags.ts';

const images: Parameters<typeof listImageTags>[0] = {
  async listTags(repository, options) {
    const client = new RegistryClient(unwrap(parseReference(repository)), {}, options?.credentials);
    onTestFinished(() => client.close());
    return client.listTags(options?.signal);
  },
};

/** Starts a registry on the loopback interface, and returns the name of a repository in it. */
async function startRegistry(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  await once(server, 'listening');
  return `127.0.0.1:${String((server.address() as AddressInfo).port)}/app`;
}

test('follows the pages with the credentials that the registry accepts, and keeps the newest tags', async () => {
  const image = await startRegistry(({ url = '', headers }, response) => {
    if (headers.authorization !== `Basic ${btoa('ada:right')}`) {
      response.writeHead(401, { 'www-authenticate': 'Basic realm="test"' }).end();
    } else if (url.endsWith('?last=1')) {
      response.end(JSON.stringify({ tags: ['2.0', 'latest'] }));
    } else {
      response.writeHead(200, { link: '</v2/app/tags/list?last=1>; rel="next"' });
      response.end(JSON.stringify({ tags: Array.from({ length: 10_000 }, (_, at) => `1.${String(at)}`) }));
    }
  });
  const logins = ['wrong', 'right'].map((password) => ({ username: 'ada', password }));
  const { tags, isTruncated } = await listImageTags(images, { image, logins });
  expect([tags.slice(0, 2), tags.length, isTruncated]).toEqual([['2.0', '1.9999'], 10_000, true]);
});

test('gives up on a registry that does not respond', async () => {
  const image = await startRegistry(() => undefined);
  await expect(listImageTags(images, { image, logins: [] }, 100)).rejects.toMatchObject({
    code: 'deadline_exceeded',
  });
});
