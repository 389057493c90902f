import { randomBytes } from 'node:crypto';
import { chmodSync, globSync, lstatSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

import { readTextIfPresent } from '@skep/io/fs';
import { SwarmError } from '@skep/kernel';

import { destroyCgroups } from './cgroups.ts';
import { must, run } from './command.ts';
import { LABS_ROOT, labPaths, namespaceName } from './paths.ts';
import { isAlive, recordProcess } from './processes.ts';
import { saveLogs } from './saved-logs.ts';

/** Unlike /tmp, it survives a reboot, as the files of a lab do. */
const MARKERS = '/var/tmp';
const MARKER_NAME = /^skep-scope-(t[\da-f]{6})-(\d+)-(\d+)$/;

/**
 * Everything that one test job creates on the machine. All of it is named after the scope's ID, so it can be removed
 * however the job ends, and without touching another run. A marker file names the process that owns the scope.
 */
export class TestScope {
  readonly #id: string;
  readonly #marker: string;
  readonly #logFolder: string;

  private constructor(id: string, marker: string, logFolder: string) {
    this.#id = id;
    this.#marker = marker;
    this.#logFolder = logFolder;
  }

  /** `logFolder` receives the logs of the job's daemons. */
  static create(logFolder: string): TestScope {
    const id = `t${randomBytes(3).toString('hex')}`;
    const { pid, startTicks } = recordProcess(process.pid);
    const scope = new TestScope(
      id,
      join(MARKERS, `skep-scope-${id}-${String(pid)}-${startTicks}`),
      logFolder,
    );
    writeFileSync(scope.#marker, logFolder, { flag: 'wx', mode: 0o600 });
    mkdirSync(scope.#temporary);
    // Daemons of other users inherit it as TMPDIR.
    chmodSync(scope.#temporary, 0o1777);
    return scope;
  }

  /** Returns this user's scopes whose owner was killed. */
  static abandoned(): readonly TestScope[] {
    return globSync(join(MARKERS, 'skep-scope-*')).flatMap((marker) => {
      const [, id, pid, startTicks = ''] = MARKER_NAME.exec(basename(marker)) ?? [];
      const isOwn = lstatSync(marker, { throwIfNoEntry: false })?.uid === process.getuid?.();
      if (id === undefined || !isOwn || isAlive({ pid: Number(pid), startTicks })) {
        return [];
      }
      const logFolder = readTextIfPresent(marker);
      return logFolder === undefined ? [] : [new TestScope(id, marker, logFolder)];
    });
  }

  /** Short, because the path of a socket is limited to 108 bytes. */
  get #temporary(): string {
    return `/tmp/skep${this.#id}`;
  }

  /** The cgroup for the job's processes. */
  get cgroup(): string {
    return `skep-test-${this.#id}`;
  }

  /** The variables that keep a job within the scope. */
  get environment(): Readonly<Record<string, string>> {
    return { SKEP_LAB: this.#id, SKEP_TEST_LOGS: this.#logFolder, TMPDIR: this.#temporary };
  }

  /**
   * Kills the job's processes and containers, saves the logs of its labs, and removes its cgroups, network namespaces,
   * mounts and files. If that fails, the marker stays, and the next run tries again.
   */
  async remove(): Promise<void> {
    const labs = globSync(`${this.#id}*`, { cwd: LABS_ROOT }).map(labPaths);
    // An engine under test names its cgroup after its temporary directory.
    const engines = globSync('skep-{engine,dockerd}-*', { cwd: this.#temporary });
    await destroyCgroups([this.cgroup, ...labs.map((lab) => lab.cgroup), ...engines]);
    for (const name of globSync(namespaceName(`${this.#id}*`, '*'), { cwd: '/run/netns' })) {
      await must(['ip', 'netns', 'delete', name]);
    }
    for (const lab of labs) {
      saveLogs(lab, this.#logFolder);
      await removeDirectory(lab.root);
    }
    await removeDirectory(this.#temporary);
    rmSync(this.#marker, { force: true });
  }
}

async function removeDirectory(directory: string): Promise<void> {
  for (const path of mountsBelow(directory).toReversed()) {
    await run(['umount', '--lazy', path]);
  }
  const [mount] = mountsBelow(directory);
  if (mount !== undefined) {
    // The removal would delete the source of a bind mount.
    throw new SwarmError('failed_precondition', `cannot remove ${directory}: unmount ${mount} first`);
  }
  const remove = (): Promise<unknown> => must(['rm', '-rf', directory], { timeoutMs: 600_000 });
  await remove().catch(async () => {
    // The mount points of volume sets are immutable.
    await run(['chattr', '-Rf', '-i', directory]);
    await remove();
  });
}

function mountsBelow(directory: string): readonly string[] {
  return (readTextIfPresent('/proc/self/mounts') ?? '')
    .split('\n')
    .map((line) => (line.split(' ')[1] ?? '').replaceAll(String.raw`\040`, ' '))
    .filter((path) => path.startsWith(`${directory}/`));
}
