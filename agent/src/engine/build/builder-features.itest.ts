import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { PassThrough, Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';

import { isSwarmError, type SwarmError } from '@skep/kernel';
import { until } from '@skep/kernel/testing';
import { buildTar } from '@skep/oci/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import type { BuildEvent, BuildRequest, BuildSource } from '../api/build-api.ts';
import { EngineFixture } from '../testing/engine-fixture.ts';

/** Tests the builder features that BuildKit clients use. */
describe('the builder', () => {
  let fixture: EngineFixture;

  beforeAll(async () => {
    fixture = await EngineFixture.create();
    await fixture.loadBusybox();
  });

  afterAll(async () => {
    const root = fixture.root;
    await fixture.close();
    expect(readdirSync(`${root}/data/engine/builds/work`)).toEqual([]);
    expect(readdirSync(`${root}/run/engine/files`)).toEqual([]);
    expect(await fixture.destroy()).toEqual([]);
  });

  function archive(files: Readonly<Record<string, string>>): BuildSource {
    const entries = Object.entries(files).map(([path, content]) => ({
      path,
      type: 'file' as const,
      content,
    }));
    return { kind: 'archive', archive: Readable.from([buildTar(entries)]) };
  }

  interface BuildOutcome {
    readonly imageId: string;
    readonly events: readonly BuildEvent[];
    readonly output: string;
  }

  async function build(
    lines: readonly string[],
    request: Partial<BuildRequest> = {},
    files: Readonly<Record<string, string>> = {},
  ): Promise<BuildOutcome> {
    const events: BuildEvent[] = [];
    const { imageId } = await fixture.engine.builds.build({
      source: archive(files),
      dockerfileText: lines.join('\n'),
      networkMode: 'none',
      onEvent: (event) => {
        events.push(event);
      },
      ...request,
    });
    const output = events.flatMap((event) => (event.kind === 'output' ? [event.text] : [])).join('');
    return { imageId, events, output };
  }

  async function failure(...given: Parameters<typeof build>): Promise<SwarmError> {
    const error: unknown = await build(...given).then(
      () => undefined,
      (reason: unknown) => reason,
    );
    if (!isSwarmError(error)) {
      throw new Error(`the build did not fail as it should: ${String(error)}`);
    }
    return error;
  }

  test('the kernel kills a RUN step first if the host runs out of memory', async () => {
    const { output } = await build(['FROM busybox', 'RUN echo score $(cat /proc/self/oom_score_adj)']);
    expect(output).toContain('score 1000');
  });

  test('the classic API copies from a stage that was rebuilt without the cache', async () => {
    const lines = [
      'FROM busybox AS one',
      'RUN cat /proc/sys/kernel/random/uuid | tee /id',
      'FROM busybox',
      'COPY --from=one /id /',
      'RUN cat /id',
    ];
    const classic = { onOutput: () => undefined };
    await build(lines, classic);
    const { output } = await build(lines, { ...classic, target: 'one', noCache: true });
    expect(output).toHaveLength(37);
    expect((await build(lines, classic)).output).toBe(output);
  });

  test('a build without the cache does not empty a cache mount that is in use', async () => {
    const run = (command: string): string[] => [
      'FROM busybox',
      `RUN --mount=type=cache,target=/busy ${command}`,
    ];
    let seen = '';
    await build(run('echo kept > /busy/file; echo'), {
      onEvent: async ({ kind }) => {
        if (kind === 'output') {
          seen = (await build(run('ls -a /busy'), { noCache: true })).output;
        }
      },
    });
    expect(seen).toBe('.\n..\n');
    expect((await build(run('cat /busy/file'))).output).toBe('kept\n');
  });

  test('exposes secrets as files and variables, only to their step', async () => {
    const secrets: Readonly<Record<string, Buffer>> = {
      token: Buffer.from('s3cr3t\n'),
      'key.p12': Buffer.from([1, 0, 2]),
    };
    const { output, imageId } = await build(
      [
        'FROM busybox',
        'SHELL ["/bin/sh", "-ec"]',
        'RUN --mount=type=secret,id=token --mount=type=secret,id=key.p12,target=/key,mode=0444,uid=7 \\',
        '  stat -c "%a %u %s" /run/secrets/token /key',
        'RUN --mount=type=secret,id=token,env=TOKEN printf "[%s]" "$TOKEN"; test ! -e /run/secrets',
        'RUN --mount=type=secret,id=token,env=TOKEN ["sh", "-c", "echo $0 $TOKEN", "list"]',
        'USER 7',
        'RUN --mount=type=secret,id=token,env=TOKEN,target=/t test -n "$TOKEN" && ! cat /t && id -u',
        'USER 0',
        'RUN --mount=type=secret,id=nobody test ! -e /run/secrets/nobody',
        'RUN find / -xdev -name "*key*" -o -xdev -name "*token*" | grep -v /proc/; cat /run/secrets/* 2>&1 || true',
      ],
      { secret: (id) => Promise.resolve(secrets[id]) },
    );
    expect(output).toContain('400 0 7\n444 7 3\n');
    expect(output).toContain('[s3cr3t\n]');
    expect(output).toContain('list s3cr3t\n');
    expect(output).toContain('7\n');
    expect(output.match(/s3cr3t/g)).toHaveLength(2);
    const image = await fixture.engine.images.inspect(imageId);
    expect(JSON.stringify(image)).not.toContain('s3cr3t');
    const error = await failure([
      'FROM busybox',
      '',
      'RUN --mount=type=secret,id=x,required=true \\',
      ' true',
    ]);
    expect(error).toMatchObject({ details: { lines: [3, 4] } });
    expect(error.message).toContain('--secret id=x,src=FILE');
  });

  test('forwards the SSH agent, only to the step that mounts it', async () => {
    const seen: string[] = [];
    await build(
      [
        'FROM busybox',
        'RUN --mount=type=ssh test -S $SSH_AUTH_SOCK && echo $SSH_AUTH_SOCK',
        'RUN test -z "$SSH_AUTH_SOCK"',
      ],
      {
        sshAgent: () => Promise.resolve(() => new PassThrough()),
        // busybox cannot connect to a Unix socket, so the test does it while the build waits.
        onEvent: async (event) => {
          if (event.kind === 'output') {
            const files = readdirSync(`${fixture.root}/run/engine/files`, { withFileTypes: true });
            const socket = files
              .flatMap(({ parentPath, name }) =>
                readdirSync(`${parentPath}/${name}`, { withFileTypes: true }),
              )
              .find((each) => each.isSocket())!;
            seen.push(
              event.text,
              String(await buffer(connect(`${socket.parentPath}/${socket.name}`).end('echo'))),
            );
          }
        },
      },
    );
    expect(seen).toEqual(['/run/buildkit/ssh_agent.0\n', 'echo']);
  });

  test('file names that are not UTF-8 survive a copy, a save and a load', async () => {
    const { images } = fixture.engine;
    const name = '"$(printf "caf\\351")"';
    const lines = [
      'FROM busybox',
      `RUN mkdir -p /d/${name} && echo kept >/d/${name}/${name}`,
      'FROM busybox',
    ];
    await build([...lines, 'COPY --from=0 /d /e'], { tags: ['latin1'] });
    const saved = await buffer(await images.save(['latin1']));
    await images.remove('latin1');
    await fixture.engine.builds.pruneCache({ all: true });
    await images.load(Readable.from([saved]));
    expect((await build(['FROM latin1', `RUN cat /e/${name}/${name}`])).output).toBe('kept\n');
  });

  test('independent stages run in parallel, and a failure stops the others', async () => {
    const run = 'RUN --mount=type=cache,id=parallel,target=/c';
    const error = await failure([
      ...['FROM busybox AS slow', `${run} touch /c/started; sleep 1000`],
      ...['FROM busybox AS broken', `${run} until test -e /c/started; do sleep 0.02; done; exit 3`],
      ...['FROM scratch', 'COPY --from=slow /bin /a', 'COPY --from=broken /bin /b'],
    ]);
    expect(error.details).toMatchObject({ exitCode: 3, lines: [4, 4] });
    await fixture.engine.builds.pruneCache({ all: true });
    expect(await fixture.remaining()).toEqual([]);
  });

  test('concurrent builds of one Dockerfile produce one image, even if the cache is pruned meanwhile', async () => {
    const lines = ['FROM busybox', 'RUN cat /proc/sys/kernel/random/uuid >/id', 'RUN cat /id'];
    const onEvent = async ({ kind }: BuildEvent): Promise<void> => {
      await (kind === 'output' ? fixture.engine.builds.pruneCache({ all: true }) : undefined);
    };
    const [first, second] = await Promise.all([build(lines, { onEvent }), build(lines, { onEvent })]);
    expect(second.imageId).toBe(first.imageId);
  });

  test('named contexts override images and stages', async () => {
    const { imageId } = await build(['FROM busybox', 'ENV FROM_IMAGE=yes', 'RUN echo image > /from']);
    const contexts = {
      files: archive({ 'dir/f': 'from files' }),
      'docker.io/library/base:latest': { kind: 'image', reference: imageId },
      stage: archive({ g: 'from stage' }),
      nothing: archive({ h: 'in a base' }),
    } as const;
    const { output, events } = await build(
      [
        'FROM nosuch:1 AS stage',
        'RUN false',
        'FROM nothing AS bare',
        'FROM base',
        'COPY --from=files dir/ /copied/',
        'COPY --from=stage /g /g',
        'COPY --from=bare / /bare/',
        'RUN --mount=from=files,target=/mnt cat /mnt/dir/f /copied/f /g /bare/h /from; echo $FROM_IMAGE',
      ],
      { contexts },
    );
    expect(output).toBe('from filesfrom filesfrom stagein a baseimage\nyes\n');
    expect(events).toContainEqual({
      kind: 'step',
      step: expect.any(Number),
      name: '[stage-2 2/5] COPY --from=files dir/ /copied/',
    });
  });

  test('builds from the URL of an archive or a Dockerfile', async () => {
    const served: Record<string, Buffer> = {
      '/Dockerfile': Buffer.from('FROM busybox\nRUN echo from an address'),
      '/context.tar.gz': gzipSync(
        buildTar([
          {
            path: 'Dockerfile',
            type: 'file',
            content: 'FROM busybox\nCOPY Dockerfile /copied\nRUN wc -l /copied',
          },
        ]),
      ),
    };
    const server = createHttpServer((request, response) => {
      const body = served[request.url ?? ''];
      response.writeHead(body === undefined ? 404 : 200).end(body);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    const outputOf = async (url: string): Promise<string> => {
      const lines: string[] = [];
      await fixture.engine.builds.build({
        source: { kind: 'url', url },
        networkMode: 'none',
        onOutput: (text) => {
          lines.push(text);
        },
      });
      return lines.join('');
    };
    try {
      expect(await outputOf(`${address}/Dockerfile`)).toContain('from an address\n');
      expect(await outputOf(`${address}/context.tar.gz`)).toContain('2 /copied\n');
      await expect(outputOf(`${address}/nosuch?key=1`)).rejects.toThrow(
        '/nosuch: invalid response status 404',
      );
    } finally {
      await new Promise((resolve) => server.close(resolve));
    }
  });

  test('opens a read-only view of an image and cleans it up', async () => {
    const { imageId } = await build([
      'FROM busybox',
      'RUN echo one > /f; mkdir /d; echo two > /d/g',
      'RUN rm /f',
    ]);
    const files = await fixture.engine.builds.openFiles(imageId);
    expect(readFileSync(`${files.directory}/d/g`, 'utf8')).toBe('two\n');
    expect(() => {
      writeFileSync(`${files.directory}/new`, '');
    }).toThrow('EROFS');
    const names = execFileSync('tar', ['-t'], { input: await buffer(files.pack()), encoding: 'utf8' });
    expect(names).toContain('d/g\n');
    expect(names.split('\n')).not.toContain('f');
    await files.close();
    expect(await fixture.remaining()).toEqual([]);
    // The engine closes while a view is still open.
    await fixture.engine.builds.openFiles(imageId);
    await fixture.close();
    expect(await fixture.remaining()).toEqual([]);
    await fixture.open();
  });

  test('cache mounts persist, are listed and pruned, and accept an ID that looks like a path', async () => {
    const lines = (step: string): string[] => [
      'FROM busybox',
      `RUN --mount=type=cache,id=../../../../etc,target=/cache,sharing=private echo ${step} >> /cache/log; cat /cache/log`,
    ];
    const cacheMounts = async (): Promise<readonly string[]> =>
      (await fixture.engine.builds.cache())
        .filter(({ kind }) => kind === 'mount')
        .map((each) => each.description);
    await build(lines('one'));
    await fixture.close();
    await fixture.open();
    expect((await build(lines('two'))).output).toBe('one\ntwo\n');
    expect(await cacheMounts()).toEqual(['cached mount /cache with id "../../../../etc"']);
    await fixture.engine.builds.pruneCache({ isPrunable: ({ kind }) => kind === 'mount' });
    expect(await cacheMounts()).toEqual([]);
    expect((await fixture.engine.builds.cache()).length).toBeGreaterThan(0);
    expect((await build(lines('three'))).output).toBe('three\n');
  });

  test('runs heredocs as scripts, copies them as files, and reports the lines of a failure', async () => {
    const { output } = await build(
      [
        'FROM busybox AS one',
        'ARG WHO=world',
        'ENV N="a b"',
        'RUN <<EOF',
        '  if true; then',
        `    echo "hello $WHO" '$N'`,
        '  fi',
        'EOF',
        "RUN cat <<A > /a && cat <<-'B' >> /a",
        'from $WHO',
        'A',
        '\ttabs $WHO',
        '\tB',
        'RUN <<script',
        '#!/bin/sh',
        'echo "by $0"',
        'script',
        'COPY --link --chmod=600 <<conf.ini <<"raw" a.txt /etc/x/',
        String.raw`n = ${'$'}{N%b} \$N`,
        'conf.ini',
        'raw $N',
        'raw',
        'RUN cat /a; cd /etc/x; stat -c "%a %n" *; cat conf.ini raw a.txt',
      ],
      {},
      { 'a.txt': 'a file\n' },
    );
    expect(output).toBe(
      [
        'hello world $N\nby /dev/pipes/script\nfrom world\ntabs $WHO\n',
        '600 a.txt\n600 conf.ini\n600 raw\nn = a  $N\nraw $N\na file\n',
      ].join(''),
    );
    const lines = ['# syntax=x', 'FROM busybox', 'SHELL ["/bin/sh", "-ec"]', 'RUN <<E', 'exit 4', 'E'];
    expect(await failure(lines)).toMatchObject({
      details: { exitCode: 4, lines: [4, 6], command: '/bin/sh -ec exit 4\n' },
    });
  });

  test('resolves mount targets against WORKDIR and leaves no mount points in the image', async () => {
    const { output, imageId } = await build(
      [
        'FROM busybox',
        'WORKDIR /app',
        'RUN mkdir kept && echo old > kept/f && mkdir /etc/new && ln -s /etc/new link',
        'RUN --mount=type=cache,target=target/ --mount=source=src,target=src --mount=source=a.txt,target=a.txt <<EOF',
        'cat src/f a.txt > target/made',
        'cp target/made /made',
        'EOF',
        'RUN --mount=type=cache,target=kept --mount=type=tmpfs,target=link/x/y ls -A kept link',
        'RUN --mount=target=. cat src/f /made',
      ],
      {},
      { 'src/f': 'f\n', 'a.txt': 'a\n' },
    );
    expect(output).toContain('f\nf\na\n');
    const files = await fixture.engine.builds.openFiles(imageId);
    try {
      expect(readdirSync(`${files.directory}/app`)).toEqual(['kept', 'link']);
      expect(readFileSync(`${files.directory}/app/kept/f`, 'utf8')).toBe('old\n');
      expect(readdirSync(files.directory)).not.toContain('.mounts');
    } finally {
      await files.close();
    }
  });

  test('COPY --parents preserves directories', async () => {
    const files = { 'p/a/package.json': 'a', 'p/.b/package.json': 'b', 'p/a/other': '', 'q/x/y/f': 'f' };
    const lines = [
      'FROM busybox',
      'COPY --parents --chmod=640 p/*/package.json ./q/./**/f /to/',
      'RUN cd /to; find . -type f | sort; stat -c %a p/a/package.json',
    ];
    const { output } = await build(lines, { isFiltered: true }, files);
    expect(output).toBe('./p/.b/package.json\n./p/a/package.json\n./x/y/f\n640\n');
    const missing = ['FROM busybox', 'COPY --parents nosuch/f /to/'];
    expect(await failure(missing, { isFiltered: true }, files)).toMatchObject({ details: { lines: [2, 2] } });
  });

  test('reruns a step when the files that it mounts change', async () => {
    const lines = [
      'FROM busybox AS made',
      'COPY f /f',
      'FROM busybox',
      'RUN --mount=target=/src cat /src/f',
      'RUN --mount=from=made,source=/f,target=/f cat /f',
    ];
    const cachedIn = ({ events }: BuildOutcome): number =>
      events.filter(({ kind }) => kind === 'cached').length;
    expect((await build(lines, {}, { f: 'old\n' })).output).toBe('old\nold\n');
    expect(cachedIn(await build(lines, {}, { f: 'old\n' }))).toBe(3);
    expect((await build(lines, {}, { f: 'new\n' })).output).toBe('new\nnew\n');
  });

  test('isolates concurrent builds, and cancelling one does not affect the others', async () => {
    const abort = new AbortController();
    const cancelled = failure(['FROM busybox', 'RUN echo started; sleep 1000'], {
      signal: abort.signal,
      onEvent: (event) => {
        if (event.kind === 'output' && event.text === 'started\n') {
          abort.abort();
        }
      },
    });
    const names = ['a', 'b'];
    const built = await Promise.all(
      names.map((name) =>
        build(['FROM busybox', `RUN --mount=type=secret,id=own cat /run/secrets/own; echo ${name}`], {
          secret: () => Promise.resolve(Buffer.from(`secret of ${name}\n`)),
        }),
      ),
    );
    expect(built.map(({ output }) => output)).toEqual(names.map((name) => `secret of ${name}\n${name}\n`));
    expect(await cancelled).toMatchObject({ code: 'cancelled' });
    await until(() => fixture.leftovers().length === 0);
  });
});
