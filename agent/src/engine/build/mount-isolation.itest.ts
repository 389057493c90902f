import { mkdirSync, readFileSync, readdirSync, rmdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';

import { buildArchive, buildBusyboxImage, buildTar } from '@skep/oci/testing';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';

import { EngineFixture } from '../testing/engine-fixture.ts';

/** Each Dockerfile tries to reach a directory with a marker file, which the test creates outside the build. */
describe('isolation from the host', () => {
  let fixture: EngineFixture;
  let outside: string;

  beforeAll(async () => {
    fixture = await EngineFixture.create();
    await fixture.loadBusybox();
    outside = join(fixture.root, 'outside');
    mkdirSync(outside);
    writeFileSync(join(outside, 'marker'), 'host');
    const links = ['dev', 'proc', 'sys'].map((path) => ({
      path,
      type: 'symlink' as const,
      linkPath: outside,
    }));
    const image = buildArchive(buildBusyboxImage({ files: links }), ['links-as-mount-points:latest']);
    await fixture.engine.images.load(Readable.from([image]));
  });

  afterEach(() => {
    expect(readdirSync(outside)).toEqual(['marker']);
    expect(readFileSync(join(outside, 'marker'), 'utf8')).toBe('host');
    expect(statSync(join(outside, 'marker')).uid).toBe(0);
  });

  afterAll(async () => {
    await fixture.close();
    expect(await fixture.destroy()).toEqual([]);
  });

  /** Returns the output of the steps, or the error message. The context has a link to the directory. */
  async function build(lines: readonly string[], tags: readonly string[] = []): Promise<string> {
    const context = buildTar([{ path: 'link', type: 'symlink', linkPath: outside }]);
    let output = '';
    return fixture.engine.builds
      .build({
        source: { kind: 'archive', archive: Readable.from([context]) },
        dockerfileText: lines.join('\n'),
        networkMode: 'none',
        tags,
        onEvent: (event) => {
          output += event.kind === 'output' ? event.text : '';
        },
      })
      .then(
        () => output,
        (error: unknown) => `${output}${String(error)}`,
      );
  }

  const WRITE = 'cat /m/marker && touch /m/written';
  const NOT_FOUND = /not found|no such file/;
  const stage = (): string[] => ['FROM busybox AS stage', `RUN ln -s ${outside} /link`];

  test('a link in the context does not lead to the host', async () => {
    expect(await build(['FROM busybox', `RUN --mount=source=link,target=/m,rw ${WRITE}`])).toMatch(NOT_FOUND);
  });

  test.each(['type=bind,rw', 'type=cache,sharing=locked'])(
    'a link in a stage does not lead to the host (%s)',
    async (options) => {
      const run = `RUN --mount=${options},from=stage,source=/link,target=/m ${WRITE}`;
      expect(await build([...stage(), 'FROM busybox', run])).toMatch(NOT_FOUND);
    },
  );

  test('absolute and relative links resolve inside their image', async () => {
    const links = `ln -s ${outside} /absolute && ln -s ../../../../../../../../../../../..${outside} /relative`;
    expect(
      await build(
        ['FROM busybox', `RUN mkdir -p ${outside} && echo image >${outside}/marker && ${links}`],
        ['links'],
      ),
    ).toBe('');
    const mounts =
      '--mount=from=links,source=/absolute,target=/a --mount=from=links,source=relative/marker,target=/b';
    expect(await build(['FROM busybox', `RUN ${mounts} cat /a/marker /b`])).toBe('image\nimage\n');
  });

  test('a trigger of the base image does not lead to the host', async () => {
    expect(
      await build(['FROM busybox', `ONBUILD RUN --mount=source=link,target=/m,rw ${WRITE}`], ['trigger']),
    ).toBe('');
    expect(await build(['FROM trigger'])).toMatch(NOT_FOUND);
  });

  test('a link in a cache does not lead to the host', async () => {
    const cache = '--mount=type=cache,target=/m';
    const lines = [`RUN ${cache} ln -s ${outside} /m/link`, `RUN ${cache},source=link ${WRITE}`];
    expect(await build(['FROM busybox', ...lines])).toContain("can't open '/m/marker'");
  });

  test.each([
    'COPY <<E /link/marker\nimage\nE',
    'COPY --chown=7 <<marker /link/\nimage\nmarker',
    'WORKDIR /link\nRUN echo image >marker',
  ])('a link in the destination resolves inside the image: %j', async (instruction) => {
    expect(await build([...stage(), instruction, `RUN cat ${outside}/marker`])).toBe('image\n');
  });

  test.each(['link/marker', 'link/*', '--parents link/marker', '--from=stage /link/marker'])(
    'COPY %s does not read from the host',
    async (source) => {
      expect(await build([...stage(), 'FROM busybox', `COPY ${source} /copied/`])).toMatch(NOT_FOUND);
    },
  );

  test('the cleanup of mount points does not follow a link that the step created', async () => {
    mkdirSync(join(outside, 'empty'));
    const run = `RUN --mount=type=tmpfs,target=/new/empty mv /new /moved && ln -s ${outside} /new`;
    expect(await build(['FROM busybox', run])).toBe('');
    expect(readdirSync(outside)).toContain('empty');
    rmdirSync(join(outside, 'empty'));
  });

  test.each(['--network=host', '--security=insecure'])(
    'a Dockerfile cannot grant itself %s',
    async (flag) => {
      expect(await build(['FROM busybox', `RUN ${flag} true`])).toContain('is not allowed');
    },
  );

  test('a stage whose /dev is a link gets no devices on the host', async () => {
    expect(await build(['FROM links-as-mount-points', 'RUN true'])).toMatch(/\/dev is a symbolic link/);
  });

  test.each(['crun', 'runc'])(
    '%s starts a container of that image with the links replaced by directories',
    async (runtime) => {
      const { containers } = fixture.engine;
      const script = 'test -c /dev/null && test -d /proc/self && ! test -L /dev && test -L /etc/mtab';
      const { id } = await containers.create({
        image: 'links-as-mount-points',
        runtime,
        network: { mode: 'none' },
        cmd: ['sh', '-c', script],
      });
      await containers.start(id);
      expect(await containers.wait(id, 'not-running')).toMatchObject({ exitCode: 0 });
      expect(await containers.diff(id)).toEqual([]);
      await containers.remove(id, {});
    },
  );

  test('RUN has the seccomp filter of a container', async () => {
    expect(await build(['FROM busybox', 'RUN unshare -U true 2>&1 || true'])).toContain('not permitted');
  });
});
