import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough, type Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';

import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { SwarmdFixture, hasDockerCli } from '../testing/swarmd-fixture.ts';

/** dockerode is the client behind most Node.js tools. */
describe.skipIf(!hasDockerCli())('dockerode', () => {
  let host: SwarmdFixture;
  let docker: Docker;

  beforeAll(async () => {
    host = await SwarmdFixture.start();
    docker = new Docker({ socketPath: host.socketPath });
  });

  afterAll(async () => {
    await host.stop();
  });

  /** Demultiplexes a stream into stdout and stderr. Resolves when the stream ends. */
  async function demux(stream: NodeJS.ReadableStream): Promise<readonly [string, string]> {
    const [out, err] = [new PassThrough(), new PassThrough()];
    docker.modem.demuxStream(stream, out, err);
    stream.on('end', () => {
      out.end();
      err.end();
    });
    return Promise.all([text(out), text(err)]);
  }

  test('run demultiplexes the streams and returns the exit code', async () => {
    const [out, err] = [new PassThrough(), new PassThrough()];
    const [result, container] = (await docker.run(
      'busybox',
      ['sh', '-c', 'echo out; echo err >&2; exit 3'],
      [out, err],
      { Tty: false },
    )) as [{ StatusCode: number }, Docker.Container];
    expect([result.StatusCode, String(out.read()), String(err.read())]).toEqual([3, 'out\n', 'err\n']);
    await container.remove();
  });

  describe('a running container', () => {
    let box: Docker.Container;

    beforeAll(async () => {
      box = await docker.createContainer({
        name: 'box',
        Image: 'busybox',
        Cmd: ['sh', '-c', 'while read line; do echo "got $line"; done; exec sleep 1000'],
        OpenStdin: true,
        ExposedPorts: { '80/tcp': {} },
        HostConfig: { PortBindings: { '80/tcp': [{ HostPort: '8080' }] } },
      });
      await box.start();
    });

    afterAll(async () => {
      await box.remove({ force: true });
    });

    test.each([true, false])('exec returns the output and the exit code (hijack: %s)', async (hijack) => {
      const exec = await box.exec({
        Cmd: ['sh', '-c', `${hijack ? 'cat' : 'echo typed'}; echo oops >&2; exit 5`],
        AttachStdin: hijack,
        AttachStdout: true,
        AttachStderr: true,
      });
      const stream = await exec.start({ hijack, stdin: hijack });
      if (hijack) {
        stream.end('typed\n');
      }
      expect(await demux(stream)).toEqual(['typed\n', 'oops\n']);
      expect(await exec.inspect()).toMatchObject({ Running: false, ExitCode: 5 });
    });

    test('attach writes to stdin, and logs return the output', async () => {
      const stream = await box.attach({
        stream: true,
        stdin: true,
        stdout: true,
        stderr: true,
        hijack: true,
      });
      const received = demux(stream);
      stream.write('one\n');
      await expect
        .poll(async () => (await box.logs({ stdout: true, stderr: true })).subarray(8).toString(), {
          timeout: 15_000,
        })
        .toBe('got one\n');
      const followed = await box.logs({ follow: true, stdout: true, tail: 1 });
      const first = new Promise((resolve) => followed.once('data', resolve));
      expect(String(await first).slice(8)).toBe('got one\n');
      (followed as Readable).destroy();
      stream.end();
      (stream as unknown as Readable).push(null);
      expect((await received)[0]).toBe('got one\n');
    });

    test('supports archives, stats, top and inspect', async () => {
      const archive = await box.getArchive({ path: '/bin/busybox' });
      const bytes = await buffer(archive);
      expect(bytes.subarray(0, 7).toString()).toBe('busybox');
      await box.putArchive(bytes, { path: '/tmp' });
      const stats = await box.stats({ stream: false });
      expect(stats.memory_stats.usage).toBeGreaterThan(0);
      expect((await box.top()).Processes).toHaveLength(1);
      const inspected = await box.inspect();
      expect(inspected.NetworkSettings.Ports['80/tcp']).toContainEqual({
        HostIp: '0.0.0.0',
        HostPort: '8080',
      });
      expect((await docker.listContainers({ filters: { name: ['box'] } })).map(({ Names }) => Names)).toEqual(
        [['/box']],
      );
    });
  });

  test('builds an image, follows the progress and removes the image', async () => {
    writeFileSync(join(host.root, 'Dockerfile'), 'FROM busybox\nRUN echo made > /made\n');
    const stream = await docker.buildImage({ context: host.root, src: ['Dockerfile'] }, { t: 'made:1' });
    const lines = await new Promise<{ stream?: string }[]>((resolve, reject) => {
      docker.modem.followProgress(stream, (error, output) => {
        if (error === null) {
          resolve(output as { stream?: string }[]);
        } else {
          reject(error);
        }
      });
    });
    expect(lines.map((line) => line.stream ?? '').join('')).toContain('Successfully tagged made:1');
    await docker.getImage('made:1').remove();
    await expect(docker.getImage('made:1').inspect()).rejects.toMatchObject({ statusCode: 404 });
  });

  test('reports events for networks and volumes', async () => {
    const events = (await docker.getEvents({ filters: { type: ['network', 'volume'] } })) as Readable;
    let received = '';
    events.on('data', (chunk) => (received += String(chunk)));
    const network = await docker.createNetwork({ Name: 'inside', CheckDuplicate: true });
    await docker.createVolume({ Name: 'data' });
    expect((await docker.listVolumes()).Volumes.map(({ Name }) => Name)).toEqual(['data']);
    await network.remove();
    await docker.getVolume('data').remove();
    await expect
      .poll(
        () =>
          received
            .trim()
            .split('\n')
            .map((line) => (JSON.parse(line) as { Action: string }).Action),
        { timeout: 15_000 },
      )
      .toEqual(['create', 'create', 'destroy', 'destroy']);
    events.destroy();
  });
});
