import { Agent } from 'node:http';
import { connect, type Socket } from 'node:net';

import { FrameDecoder } from '@skep/docker-api';
import Docker from 'dockerode';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { Harness } from '../testing/harness.ts';

let harness: Harness;

beforeEach(async () => {
  harness = await Harness.start();
});

afterEach(async () => {
  await harness.stop();
});

interface Upgraded {
  readonly socket: Socket;
  readonly head: string;
  /** The bytes received so far after the headers. */
  received(): Buffer;
  ended: Promise<void>;
}

const UPGRADE = 'Connection: Upgrade\r\nUpgrade: tcp\r\n';

/** Sends a request that hijacks the connection, and waits for the response headers. */
function upgrade(path: string, body = '', headers = UPGRADE): Promise<Upgraded> {
  const socket = connect({ path: harness.socketPath, allowHalfOpen: true });
  let bytes = Buffer.alloc(0);
  const ended = new Promise<void>((resolve) => {
    socket.once('end', resolve);
    socket.once('close', () => {
      resolve();
    });
  });
  socket.on('error', () => undefined);
  return new Promise((resolve) => {
    let isResolved = false;
    socket.on('data', (chunk) => {
      bytes = Buffer.concat([bytes, chunk]);
      const end = bytes.indexOf('\r\n\r\n');
      if (end >= 0 && !isResolved) {
        isResolved = true;
        resolve({
          socket,
          head: bytes.toString('latin1', 0, end),
          received: () => bytes.subarray(end + 4),
          ended,
        });
      }
    });
    socket.write(
      `POST ${path} HTTP/1.1\r\nHost: d\r\n${headers}` +
        `Content-Type: application/json\r\nContent-Length: ${String(body.length)}\r\n\r\n${body}`,
    );
  });
}

const frames = (bytes: Buffer): [string, string][] =>
  new FrameDecoder().push(bytes).map(({ stream, payload }) => [stream, Buffer.from(payload).toString()]);

async function createContainer(body: object): Promise<string> {
  const response = await harness.call('POST', '/containers/create', { body: { Image: 'busybox', ...body } });
  return String(response.json.Id);
}

describe('attach', () => {
  test('forwards stdin to the process and returns multiplexed output', async () => {
    const id = await createContainer({ Cmd: ['cat'], OpenStdin: true });
    const { socket, head, received, ended } = await upgrade(
      `/containers/${id}/attach?stream=1&stdin=1&stdout=1&stderr=1`,
    );
    expect(head).toMatch(/^HTTP\/1\.1 101 UPGRADED\r\n/);
    expect(head).toContain('Content-Type: application/vnd.docker.multiplexed-stream');
    await harness.call('POST', `/containers/${id}/start`);
    socket.end('some input');
    await ended;
    expect(frames(received())).toEqual([['stdout', 'some input']]);
    socket.destroy();
  });

  test('uses a raw stream with a TTY, and detaches on the detach keys', async () => {
    const id = await createContainer({ Cmd: ['cat'], OpenStdin: true, Tty: true });
    const { socket, head, received, ended } = await upgrade(
      `/containers/${id}/attach?stream=1&stdin=1&stdout=1&detachKeys=ctrl-x,y`,
    );
    expect(head).toContain('Content-Type: application/vnd.docker.raw-stream');
    await harness.call('POST', `/containers/${id}/start`);
    socket.write('typed');
    await expect.poll(() => received().toString()).toBe('typed');
    socket.write(Buffer.from([24]));
    socket.write('y');
    await ended;
    expect((await harness.call('GET', `/containers/${id}/json`)).json.State.Running).toBe(true);
    await expect.poll(() => harness.engine.containers.detached).toEqual([id]);
    socket.destroy();
  });

  test('treats a closed TTY connection as a detach, because the docker CLI handles the keys itself', async () => {
    const id = await createContainer({ Cmd: ['sleep'], OpenStdin: true, Tty: true });
    const { socket } = await upgrade(`/containers/${id}/attach?stream=1&stdin=1&stdout=1`);
    await harness.call('POST', `/containers/${id}/start`);
    socket.destroy();
    await expect.poll(() => harness.engine.containers.detached, { timeout: 10_000 }).toEqual([id]);
  });

  test('does not treat a closed connection without a TTY as a detach', async () => {
    const id = await createContainer({ Cmd: ['cat'], OpenStdin: true });
    const { socket } = await upgrade(`/containers/${id}/attach?stream=1&stdin=1&stdout=1`);
    await harness.call('POST', `/containers/${id}/start`);
    socket.destroy();
    await expect
      .poll(async () => String((await harness.call('GET', `/containers/${id}/json`)).json.State.Status))
      .toBe('exited');
    expect(harness.engine.containers.detached).toEqual([]);
  });

  test('does not report a detach when the process exits', async () => {
    const id = await createContainer({ Cmd: ['echo', 'last'], OpenStdin: true, Tty: true });
    const { socket, received, ended } = await upgrade(`/containers/${id}/attach?stream=1&stdin=1&stdout=1`);
    await harness.call('POST', `/containers/${id}/start`);
    await ended;
    expect(received().toString()).toBe('last\n');
    await expect
      .poll(async () => String((await harness.call('GET', `/containers/${id}/json`)).json.State.Status))
      .toBe('exited');
    expect(harness.engine.containers.detached).toEqual([]);
    socket.destroy();
  });

  test('forwards input and EOF without an Upgrade header', async () => {
    const id = await createContainer({ Cmd: ['cat'], OpenStdin: true });
    const { socket, head, received, ended } = await upgrade(
      `/v1.45/containers/${id}/attach?stream=1&stdin=1&stdout=1&stderr=1`,
      '{"stream":true}',
      'Connection: keep-alive\r\n',
    );
    expect(head).toMatch(/^HTTP\/1\.1 200 OK\r\nContent-Type: application\/vnd\.docker\.raw-stream\r\n/);
    expect(head).not.toMatch(/upgrade/i);
    await harness.call('POST', `/containers/${id}/start`);
    socket.end('GET / HTTP/1.1\r\n\r\n');
    await ended;
    expect(frames(received())).toEqual([['stdout', 'GET / HTTP/1.1\r\n\r\n']]);
    expect((await harness.call('GET', `/containers/${id}/json`)).json.State.Status).toBe('exited');
    socket.destroy();
  });

  test('returns 404 for an unknown container', async () => {
    const plain = await harness.call('POST', '/containers/nosuch/attach?stream=1&stdout=1');
    expect([plain.status, plain.json.message]).toEqual([404, 'No such container: nosuch']);
    const { head, received, ended } = await upgrade('/containers/nosuch/attach?stream=1');
    await ended;
    expect(head).toMatch(/^HTTP\/1\.1 404 /);
    expect(received().toString()).toContain('No such container: nosuch');
  });
});

describe('exec', () => {
  async function createExec(config: object): Promise<string> {
    const id = await createContainer({ Cmd: ['sleep'] });
    await harness.call('POST', `/containers/${id}/start`);
    const response = await harness.call('POST', `/containers/${id}/exec`, {
      body: { AttachStdout: true, AttachStderr: true, ...config },
    });
    expect(response.status).toBe(201);
    return String(response.json.Id);
  }

  test('separates the request body from the input that follows it', async () => {
    const id = await createExec({ Cmd: ['cat'], AttachStdin: true });
    const { socket, received, ended } = await upgrade(`/exec/${id}/start`, '{"Detach":false}\n');
    socket.end('input');
    await ended;
    expect(frames(received())).toEqual([['stdout', 'input']]);
    expect((await harness.call('GET', `/exec/${id}/json`)).json).toMatchObject({
      Running: false,
      ExitCode: 0,
    });
    socket.destroy();
  });

  test('works without an Upgrade header on a reused connection', async () => {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    const options = { socketPath: harness.socketPath, agent };
    const docker = new Docker(options);
    await docker.ping();
    const exec = docker.getExec(await createExec({ Cmd: ['cat'], AttachStdin: true }));
    const stream = await exec.start({ stdin: true, hijack: false });
    const output: Buffer[] = [];
    stream.on('data', (chunk: Buffer) => output.push(chunk));
    stream.write('input');
    await expect.poll(() => frames(Buffer.concat(output))).toEqual([['stdout', 'input']]);
    stream.end();
    await expect.poll(async () => (await exec.inspect()).Running).toBe(false);
    await docker.ping();
    agent.destroy();
  });

  test.each([
    // Tty of the exec, Tty of the start request, and whether the stream is multiplexed.
    [true, true, false],
    [true, false, true],
    [true, undefined, true],
    [false, true, false],
    [false, false, true],
  ])('created with Tty %s and started with %s, multiplexed: %s', async (execTty, Tty, isFramed) => {
    const id = await createExec({ Cmd: ['echo', 'hi'], Tty: execTty });
    const { socket, head, received, ended } = await upgrade(`/exec/${id}/start`, JSON.stringify({ Tty }));
    await ended;
    expect(head).toContain(`vnd.docker.${isFramed ? 'multiplexed' : 'raw'}-stream`);
    expect(received().toString('latin1')).toBe(`${isFramed ? '\x01\0\0\0\0\0\0\x03' : ''}hi\n`);
    socket.destroy();
  });

  test('responds immediately to a detached start', async () => {
    const id = await createExec({ Cmd: ['cat'] });
    const response = await harness.call('POST', `/exec/${id}/start`, { body: { Detach: true } });
    expect([response.status, response.text]).toEqual([200, '']);
  });

  test('detaches on the detach keys and leaves the command running', async () => {
    const id = await createExec({ Cmd: ['cat'], AttachStdin: true, Tty: true });
    const { socket, received, ended } = await upgrade(`/exec/${id}/start`, '{"Tty":true}');
    socket.write('typed');
    await expect.poll(() => received().toString()).toBe('typed');
    socket.write(Buffer.from([16, 17]));
    await ended;
    await expect.poll(() => harness.engine.execs.detached).toEqual([id]);
    expect((await harness.call('GET', `/exec/${id}/json`)).json.Running).toBe(true);
    socket.destroy();
  });

  test('has the exit code available when the stream ends', async () => {
    const id = await createExec({ Cmd: ['fail'] });
    const { socket, received, ended } = await upgrade(`/exec/${id}/start`, '{}');
    await ended;
    expect(frames(received())).toEqual([['stderr', 'it went wrong\n']]);
    expect((await harness.call('GET', `/exec/${id}/json`)).json.ExitCode).toBe(3);
    socket.destroy();
  });

  test('reports a start failure in the stream', async () => {
    const id = await createExec({ Cmd: ['nope'] });
    const { socket, head, received, ended } = await upgrade(`/exec/${id}/start`, '{}');
    await ended;
    expect(head).toMatch(/^HTTP\/1\.1 101 /);
    expect(frames(received())[0]?.[1]).toContain('executable file not found');
    for (const [version, exitCode] of [
      ['v1.47', 126],
      ['v1.48', 127],
    ] as const) {
      expect((await harness.call('GET', `/${version}/exec/${id}/json`)).json.ExitCode).toBe(exitCode);
    }
    socket.destroy();
  });

  test('streams megabytes in both directions without loss', async () => {
    const id = await createExec({ Cmd: ['cat'], AttachStdin: true });
    const { socket, received, ended } = await upgrade(`/exec/${id}/start`, '{}');
    const sent = Buffer.alloc(3_000_000, 'abcdefghij');
    socket.end(sent);
    await ended;
    const output = Buffer.concat(
      new FrameDecoder().push(received()).map(({ payload }) => Buffer.from(payload)),
    );
    expect(output.equals(sent)).toBe(true);
    socket.destroy();
  });

  test('rejects an empty command or a stopped container', async () => {
    const id = await createContainer({});
    const noCommand = await harness.call('POST', `/containers/${id}/exec`, { body: { Cmd: [] } });
    expect([noCommand.status, noCommand.json.message]).toEqual([400, 'No exec command specified']);
    const stopped = await harness.call('POST', `/containers/${id}/exec`, { body: { Cmd: ['ls'] } });
    expect(stopped.status).toBe(409);
  });
});
