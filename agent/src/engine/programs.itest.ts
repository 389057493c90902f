import { readFileSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';

import type { IdMap } from '@skep/oci';
import { buildArchive, buildImage } from '@skep/oci/testing';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { EngineFixture } from './testing/engine-fixture.ts';

/*
 * Checks compatibility with other versions of the host programs. Wrapper scripts on PATH report another version and
 * emulate its behavior with the real program.
 */

const none = { image: 'busybox', network: { mode: 'none' } } as const;
const sleeper = { ...none, cmd: ['sleep', '1000'] } as const;
const idMap: IdMap = {
  uids: [{ containerId: 0, hostId: 1_000_000, size: 65_536 }],
  gids: [{ containerId: 0, hostId: 1_000_000, size: 65_536 }],
};
/** Emulates crun 0.17, which ignores the compiled seccomp filter and `rro`. */
const OLD_CRUN = `
for word; do
  [ "$last" = --bundle ] || [ "$last" = -b ] && sed -i 's/run.oci.seccomp_bpf_data/unknown/; s/"rro"/"unknown"/' "$word/config.json"
  last=$word
done
exec /usr/bin/crun "$@"`;

const originalPath = process.env['PATH'] ?? '';
let programs: string;
let fixture: EngineFixture | undefined;

beforeEach(async () => {
  programs = await mkdtemp(join(tmpdir(), 'skep-programs-'));
  process.env['PATH'] = `${programs}:${originalPath}`;
});

afterEach(async () => {
  const left = await fixture?.destroy();
  fixture = undefined;
  process.env['PATH'] = originalPath;
  await rm(programs, { recursive: true });
  expect(left ?? []).toEqual([]);
});

/** Puts a program on PATH that prints `version` for `--version` and otherwise runs `script`. */
async function fakeProgram(name: string, version: string, script: string): Promise<void> {
  const path = join(programs, name);
  await writeFile(path, `#!/bin/sh\nif [ "$1" = --version ]; then echo '${version}'; exit; fi\n${script}\n`);
  await chmod(path, 0o755);
}

test('passes the seccomp profile to a runtime without compiled filters, and keeps mounts read-only', async () => {
  await fakeProgram('crun', 'crun version 0.17\n+SYSTEMD +SELINUX +APPARMOR +CAP +SECCOMP', OLD_CRUN);
  fixture = await EngineFixture.create();
  await fixture.loadBusybox();
  const source = join(fixture.root, 'source');
  await mkdir(source);
  const mounts = [{ type: 'bind', source, target: '/source', readOnly: true }] as const;
  for (const options of [[], ['no-new-privileges']]) {
    const id = await fixture.start({ ...sleeper, mounts, security: { options } });
    const { pid } = (await fixture.engine.containers.inspect(id)).state;
    // The runtime may not have called exec yet.
    await expect.poll(() => readFileSync(`/proc/${String(pid)}/status`, 'utf8')).toMatch(/^Seccomp:\s*2$/m);
    expect(await fixture.inside(id, 'grep Seccomp: /proc/self/status')).toMatch(/2$/m);
    expect(await fixture.inside(id, 'touch /source/x 2>&1')).toContain('Read-only file system');
  }
});

test('fails a start if the seccomp filter was not applied, unless the container is unconfined', async () => {
  await fakeProgram('crun', 'crun version 1.8\n+SECCOMP', OLD_CRUN);
  fixture = await EngineFixture.create();
  await fixture.loadBusybox();
  await expect(fixture.start(sleeper)).rejects.toThrow(
    "the container's system calls would not be filtered: crun did not apply a seccomp filter. Install a current version of crun",
  );
  expect(await fixture.engine.containers.list()).toEqual([]);
  await fixture.start({ ...sleeper, security: { options: ['seccomp=unconfined'] } });
  await fixture.start({ ...sleeper, security: { privileged: true } });
});

test.each([
  ['the host', {}],
  ['another user namespace', { idMap }],
])(
  'mounts an image with the maximum number of layers for %s, regardless of mount(8) limits',
  async (_whose, options) => {
    await fakeProgram('mount', 'mount from util-linux 2.41', 'echo "mount: option is too long" >&2; exit 1');
    fixture = await EngineFixture.create(options);
    const busybox = {
      path: 'busybox',
      type: 'file',
      mode: 0o755,
      content: readFileSync('/bin/busybox'),
    } as const;
    const others = Array.from({ length: 126 }, (_, index) => [
      { path: `layer-${String(index)}`, type: 'file' as const },
    ]);
    const image = buildImage({ layers: [[busybox], ...others] });
    await fixture.engine.images.load(Readable.from([buildArchive(image, ['layered:latest'])]));
    const id = await fixture.start({ ...sleeper, image: 'layered', cmd: ['/busybox', 'sleep', '1000'] });
    const { output } = await fixture.engine.execs.run(id, { cmd: ['/busybox', 'ls', '/'] });
    expect(output.toString().match(/^layer-\d+$/gm)).toHaveLength(126);
  },
);

test('keeps runtime warnings out of the container log and reports runtime errors', async () => {
  const warning = 'time="2026-01-01T00:00:00Z" level=warning msg="something is odd"';
  await fakeProgram(
    'runc',
    'runc version 1.1.5\nlibseccomp: 2.5.4',
    `case "$*" in *--log*) ;; *) echo '${warning}' >&2;; esac\nexec /usr/sbin/runc "$@"`,
  );
  fixture = await EngineFixture.create({ idMap });
  await fixture.loadBusybox();
  const byRunc = { ...none, runtime: 'runc' };
  for (const tty of [false, true]) {
    const id = await fixture.start({ ...byRunc, tty, cmd: ['echo', 'said'] });
    await fixture.engine.containers.wait(id);
    expect(await fixture.logText(id)).toMatch(/^said\r?\n$/);
  }
  await expect(fixture.start({ ...byRunc, cmd: ['nosuch'] })).rejects.toThrow(
    'exec: "nosuch": executable file not found in $PATH',
  );
});

test.each([
  ['crun', {}],
  ['runc', {}],
  ['crun', { idMap }],
  ['runc', { idMap }],
])('--init forwards signals and needs nothing from the image: %s %j', async (runtime, options) => {
  const { engine } = (fixture = await EngineFixture.create(options));
  await fixture.loadBusybox();
  const id = await fixture.start({
    ...sleeper,
    runtime,
    init: true,
    user: 'nobody',
    tty: true,
    readOnlyRootfs: true,
  });
  const script = 'until pidof sleep >/dev/null; do usleep 10000; done; cat /proc/$(pidof sleep)/stat';
  const stat = await engine.execs.run(id, { cmd: ['sh', '-c', script] });
  const [pid, , , parent, group, , , foregroundGroup] = stat.output.toString().split(' ');
  expect([parent, group, foregroundGroup]).toEqual(['1', pid, pid]);
  await engine.containers.stop(id, { timeoutSeconds: 60 });
  expect(await engine.containers.wait(id)).toMatchObject({ exitCode: 143 });
});

test('warns once at startup about missing or outdated programs', async () => {
  await fakeProgram('conmon', 'conmon version 2.0.20', 'exit 1');
  await fakeProgram('nft', 'nftables v0.9.8 (E.D.S.)', 'exit 1');
  await writeFile(join(programs, 'runc'), '#!/bin/sh\necho "libseccomp.so.2: cannot open" >&2; exit 127');
  await chmod(join(programs, 'runc'), 0o755);
  const lines: string[] = [];
  const log = pino({ level: 'warn' }, { write: (line: string) => void lines.push(line) });
  fixture = await EngineFixture.create({ log });
  expect(lines.map((line) => (JSON.parse(line) as { fault?: string }).fault)).toEqual([
    `cannot run ${programs}/runc (libseccomp.so.2: cannot open): apt install --reinstall runc`,
    'conmon 2.0.20 is too old, so containers do not start: install conmon 2.0.23 or later',
    'nft 0.9.8 is too old, so containers have no networking: install nftables 1.0.2 or later',
  ]);
});
