import { connect } from 'node:net';

import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { Harness } from './testing/harness.ts';

let harness: Harness;

beforeEach(async () => {
  harness = await Harness.start();
});

afterEach(async () => {
  await harness.stop();
});

describe('every response', () => {
  test('has the API version, OS type and server headers', async () => {
    const response = await harness.call('GET', '/_ping');
    expect(response.status).toBe(200);
    expect(response.text).toBe('OK');
    expect(response.headers).toMatchObject({
      'api-version': '1.51',
      ostype: 'linux',
      'docker-experimental': 'false',
      server: 'Skep/0.1.0 (linux)',
      swarm: 'inactive',
      'builder-version': '1',
    });
  });

  test('HEAD has the headers and no body', async () => {
    const response = await harness.call('HEAD', '/_ping');
    expect([response.status, response.text]).toEqual([200, '']);
    expect(response.headers['api-version']).toBe('1.51');
  });
});

describe('errors', () => {
  test.each([
    ['GET', '/nosuch', 404, 'page not found'],
    ['GET', '/v1.41/containers', 404, 'page not found'],
    ['PATCH', '/containers/json', 404, 'page not found'],
    ['GET', '/containers/%E0%A4%A/json', 404, 'page not found'],
    ['GET', '/v1.23/info', 400, /too old/],
    ['GET', '/v1.99/info', 400, /too new/],
    ['GET', '/containers/nosuch/json', 404, 'No such container: nosuch'],
    ['GET', '/images/nosuch/json', 404, 'No such image: nosuch:latest'],
    ['GET', '/exec/nosuch/json', 404, 'No such exec instance: nosuch'],
    ['GET', '/networks/nosuch', 404, 'network nosuch not found'],
    ['GET', '/volumes/nosuch', 404, 'get nosuch: no such volume'],
    ['GET', '/images/search', 400, /term: a search term is required/],
    ['GET', '/images/search?term=x&limit=101', 400, /limit: 101 is outside/],
    ['GET', '/images/search?term=x&filters={"colour":["red"]}', 400, "invalid filter 'colour'"],
    ['POST', '/auth', 400, /EOF while reading request body/],
    ['GET', '/containers/json?filters=nonsense', 400, /invalid filter/],
    ['GET', '/containers/json?filters={"colour":["red"]}', 400, "invalid filter 'colour'"],
    ['GET', '/containers/json?limit=many', 400, /invalid value for limit/],
    ['GET', '/events?since=whenever', 400, /failed to parse value/],
  ])('%s %s', async (method, path, status, message) => {
    const response = await harness.call(method, path);
    expect(response.status).toBe(status);
    expect(response.json.message).toMatch(message);
  });

  test('checks credentials against the given registry', async () => {
    const login = (password: string) =>
      harness.call('POST', '/auth', {
        body: { username: 'me', password, serveraddress: 'https://registry.example/v1/' },
      });
    const accepted = await login('right');
    expect([accepted.status, accepted.json.Status]).toEqual([200, 'Login Succeeded']);
    const refused = await login('wrong');
    expect([refused.status, refused.json.message]).toEqual([
      401,
      'login attempt to registry.example failed with status: 401 Unauthorized',
    ]);
  });

  test.each([
    ['{', 'invalid JSON: '],
    ['', 'invalid JSON: got EOF while reading request body'],
    ['[]', 'invalid request body: '],
    ['"text"', 'invalid request body: '],
    ['{"Image":7}', 'Image: '],
    ['{"Image":"busybox","HostConfig":{"Memory":"much"}}', 'HostConfig.Memory: '],
    [
      '{"Image":"busybox","HostConfig":{"DeviceRequests":[{}]}}',
      'could not select device driver "" with capabilities: []',
    ],
    ['{"Image":"busybox","HostConfig":{"Binds":["a:relative"]}}', 'mount path must be absolute'],
    ['{}', 'no image specified'],
  ])('rejects the create body %s', async (raw, message) => {
    const response = await harness.call('POST', '/containers/create', { raw });
    expect(response.status).toBeGreaterThanOrEqual(400);
    expect(response.status).not.toBe(500);
    expect(response.json.message).toContain(message);
  });

  test('never quotes the body in an error, because it may contain secrets', async () => {
    const response = await harness.call('POST', '/secrets/create', { raw: '{"Name":"x","Data":hunter2}' });
    expect(response.status).toBe(400);
    expect(response.text).not.toContain('hunter2');
  });

  test('rejects 10 MB of JSON with the size limit, and keeps serving', async () => {
    const raw = `{"Image":"${'x'.repeat(10 * 1024 * 1024)}"}`;
    const response = await harness.call('POST', '/containers/create', { raw }).catch((error: unknown) => {
      // The server may close the connection while the client is still writing.
      expect((error as NodeJS.ErrnoException).code).toMatch(/EPIPE|ECONNRESET/);
      return undefined;
    });
    if (response !== undefined) {
      expect(response.status).toBe(413);
      expect(response.json.message).toContain('larger than 4 MiB');
    }
    expect((await harness.call('GET', '/_ping')).status).toBe(200);
  });

  test('applies the size limit to a chunked body', async () => {
    const response = await rawCall(
      harness.socketPath,
      'POST /containers/create HTTP/1.1\r\nHost: d\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n' +
        `500000\r\n${'x'.repeat(0x50_00_00)}\r\n0\r\n\r\n`,
    );
    expect(response).toMatch(/^HTTP\/1\.1 413 /);
  });

  test('returns 400 for malformed HTTP, and keeps serving', async () => {
    expect(await rawCall(harness.socketPath, 'GARBAGE\r\n\r\n')).toMatch(/^HTTP\/1\.1 400 /);
    expect((await harness.call('GET', '/_ping')).status).toBe(200);
  });
});

/** Sends raw bytes and returns everything received until the server closes the connection. */
function rawCall(socketPath: string, bytes: string): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect(socketPath);
    let received = '';
    socket.on('data', (chunk) => {
      received += chunk.toString('latin1');
    });
    socket.on('error', () => undefined);
    socket.on('close', () => {
      resolve(received);
    });
    socket.write(bytes);
  });
}
