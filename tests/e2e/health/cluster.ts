import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import type { FindingView } from '@skep/contract';
import { commandWords } from '@skep/kernel/testing';
import { must, mustCall, run, type CommandResult } from '@skep/lab';

import { IMAGE, lab, swarm } from '../swarm-lab.ts';

const CLI = fileURLToPath(new URL('../../../apps/cli/dist/swarm.mjs', import.meta.url));
/** A process of a host notices a new clock offset within a second. */
const CLOCK_CACHE_MS = 1100;

/** The lab as one test of a fault uses it. `h1` to `h3` are managers, and `h4` is a worker. */
export class Cluster {
  readonly lab = lab;
  readonly image = IMAGE;
  readonly folder = mkdtempSync(join(tmpdir(), 'health-'));
  readonly #cleanups: (() => unknown)[] = [];

  constructor() {
    chmodSync(this.folder, 0o777);
  }

  defer(cleanup: () => unknown): void {
    this.#cleanups.unshift(cleanup);
  }

  async cleanUp(): Promise<void> {
    for (const cleanup of this.#cleanups) {
      await cleanup();
    }
    rmSync(this.folder, { recursive: true, force: true });
  }

  file(name: string, text: string): string {
    writeFileSync(join(this.folder, name), text, { mode: 0o755 });
    return join(this.folder, name);
  }

  /** Runs the CLI on `h1`. The first argument can have several words. */
  trySwarm(...args: readonly string[]): Promise<CommandResult> {
    const host = `unix://${lab.host('h1').paths.apiSocket}`;
    const env = { ...process.env, FORCE_COLOR: undefined, NO_COLOR: '1' };
    return run([process.execPath, '--', CLI, '--host', host, ...commandWords(args)], {
      timeoutMs: 120_000,
      env,
    });
  }

  async swarm(...args: readonly string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await this.trySwarm(...args);
    if (exitCode !== 0) {
      throw new Error(`swarm ${args.join(' ')}: ${stderr}${stdout}`);
    }
    return stdout;
  }

  /** The lab leaves `h4` out of the cluster, for the test that adds a node in the console. */
  async joinWorker(): Promise<void> {
    if (!(await this.swarm('node ls')).includes('h4')) {
      const token = (await this.swarm('join-token --quiet worker')).trim();
      await swarm('h4', 'join', '--token', token, `${lab.host('h1').paths.address}:2377`);
      await lab.waitReady(lab.hosts.length);
    }
  }

  /** Creates a service that is removed after the test. */
  async service(name: string, flags: string, script = 'sleep 9999'): Promise<void> {
    this.defer(() => this.trySwarm(`service rm ${name}`));
    const common = `--name ${name} --stop-signal KILL`;
    const monitor = flags.includes('-job') ? '' : '--update-monitor 1s';
    await this.swarm(`service create ${common} ${monitor} ${flags} ${IMAGE} sh -c`, script);
  }

  shell(host: string, script: string): Promise<string> {
    return must(lab.host(host).enter(['sh', '-ec', script]));
  }

  call(method: string, path: string, body?: object): Promise<unknown> {
    return mustCall(lab.host('h1').paths.apiSocket, { method, path: `/api/v1${path}`, body });
  }

  async findings(): Promise<FindingView[]> {
    return ((await this.call('GET', '/findings')) as { items: FindingView[] }).items;
  }

  /** Moves the clocks of all hosts forward, so that the test does not wait for the delay of an alert. */
  async skipMinutes(minutes: number): Promise<void> {
    const skipped = Number.parseInt(readFileSync(join(lab.host('h1').paths.clockRoot, 'offset'), 'utf8'), 10);
    lab.hosts.forEach(({ clock }) => clock.set(`+${String(skipped + minutes)}m`));
    await setTimeout(CLOCK_CACHE_MS);
  }
}
