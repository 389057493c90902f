import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { resolvesWithin } from '@skep/io/timers';
import { SwarmError, defined, newHexId, unwrap } from '@skep/kernel';

import type { ExecApi, ExecConfig, ExecDetails, StartedExec } from '../api/exec-api.ts';
import { writeControl } from '../container/logs/log-reader.ts';
import { cgroupPids } from '../container/monitor/process-table.ts';
import { readUserDatabase } from '../container/process/container-spec.ts';
import { conflict, requireRunning } from '../container/process/control.ts';
import { startFailureExitCode } from '../container/process/runtime-errors.ts';
import { cgroupsPathOf, runtimeOf, type EngineContext } from '../context/engine-context.ts';
import { runConmonExec, runPipedExec, type RunningExec } from '../runtime/exec-session.ts';
import type { OciProcess, OciSpec } from '../runtime/oci-types.ts';
import { readOwnOomScore } from '../runtime/oom-score.ts';
import { statInRoot } from '../runtime/system-calls.ts';
import { publishContainerEvent } from '../state/container-events.ts';
import { secretVariablesOf, volumeNamesOf, type ContainerEntry } from '../state/container-record.ts';
import { BoundedOutput } from './bounded-output.ts';
import { buildExecProcess } from './exec-process.ts';
import { checkExecutable } from './executable-lookup.ts';
import { killTree, signalTree, type ProcessTree } from './process-tree.ts';

const EXECS_MAX = 10_000;
const EXITED_RETENTION_MS = 5 * 60_000;
const OUTPUT_BYTES_MAX_DEFAULT = 64 * 1024;
/** Grace period after SIGHUP before the processes are killed. */
const HANG_UP_MS = 5_000;
/** How long a signal waits for the runtime to start the process. */
const START_MS_MAX = 10_000;
const START_POLL_MS = 25;
/** How long the runtime command may outlive the killed processes. runc waits for a daemon that holds their output. */
const RUNTIME_EXIT_MS = 500;

interface ExecEntry {
  readonly id: string;
  readonly containerId: string;
  readonly config: ExecConfig;
  status: 'created' | 'running' | 'ended';
  exitCode: number | undefined;
  hasFailedToStart: boolean;
  pid: number;
  resizeTo: { rows: number; columns: number } | undefined;
}

/** Runs execs in containers. Their state is kept only in memory. */
export class ExecManager implements ExecApi {
  readonly #context: EngineContext;
  readonly #execs = new Map<string, ExecEntry>();

  constructor(context: EngineContext) {
    this.#context = context;
  }

  async create(containerRef: string, config: ExecConfig): Promise<string> {
    const container = this.#requireRunning(containerRef);
    if (config.cmd.length === 0) {
      throw new SwarmError('invalid_argument', 'No exec command specified');
    }
    if (this.#execs.size >= EXECS_MAX) {
      throw new SwarmError('resource_exhausted', `too many exec instances (maximum ${String(EXECS_MAX)})`);
    }
    const id = newHexId(randomBytes);
    this.#execs.set(id, {
      id,
      containerId: container.record.id,
      config,
      status: 'created',
      exitCode: undefined,
      hasFailedToStart: false,
      pid: 0,
      resizeTo: undefined,
    });
    publishContainerEvent(this.#context, container, `exec_create: ${config.cmd.join(' ')}`, { execID: id });
    return Promise.resolve(id);
  }

  async start(execId: string, options: Parameters<ExecApi['start']>[1] = {}): Promise<StartedExec> {
    const exec = this.#claim(execId);
    const { rows, columns, endsWithEngine } = options;
    const size = rows !== undefined && columns !== undefined ? { rows, columns } : exec.resizeTo;
    return this.#launch(exec, defined({ attach: true, size, endsWithEngine }));
  }

  async startDetached(execId: string): Promise<void> {
    await this.#launch(this.#claim(execId), { attach: false });
  }

  async resize(execId: string, rows: number, columns: number): Promise<void> {
    const exec = this.#get(execId);
    exec.resizeTo = { rows, columns };
    if (exec.status === 'running' && exec.config.tty === true) {
      await writeControl(join(this.#directory(exec), 'ctl'), `1 ${String(rows)} ${String(columns)}\n`);
    }
  }

  async hangUp(execId: string): Promise<void> {
    const exec = this.#get(execId);
    if (exec.status !== 'running') {
      return;
    }
    // The kernel and the shell pass a terminal's hangup on to the jobs that should get it.
    await this.#withTree(exec, (tree, pid) =>
      signalTree(
        exec.config.tty === true ? { roots: [pid], candidates: () => Promise.resolve(new Set([pid])) } : tree,
        'SIGHUP',
      ),
    );
    const timer = setTimeout(() => {
      if (exec.status === 'running') {
        void this.#withTree(exec, killTree);
      }
    }, HANG_UP_MS);
    timer.unref();
  }

  noteDetach(execId: string): void {
    const exec = this.#execs.get(execId);
    const container = exec && this.#context.containers.find(exec.containerId);
    if (container !== undefined) {
      publishContainerEvent(this.#context, container, 'exec_detach', { execID: execId });
    }
  }

  inspect(execId: string): ExecDetails {
    const { id, containerId, config, status, exitCode, hasFailedToStart, pid } = this.#get(execId);
    return {
      id,
      containerId,
      config,
      isRunning: status === 'running',
      exitCode,
      hasFailedToStart,
      pid: status === 'running' ? pid : 0,
    };
  }

  async run(
    containerRef: string,
    config: ExecConfig,
    options: Parameters<ExecApi['run']>[2] = {},
  ): Promise<{ exitCode: number; output: Buffer; isTimedOut: boolean }> {
    const { containers, volumes } = this.#context;
    // Hooks and health probes wait for the end of a snapshot instead of failing on a paused container.
    const names = volumeNamesOf(containers.resolve(containerRef).record);
    const { exec, running } = await volumes.gate.pass(names, async () => {
      const claimed = this.#claim(await this.create(containerRef, { ...config, tty: false }));
      return { exec: claimed, running: await this.#launch(claimed, { attach: true }) };
    });
    const output = new BoundedOutput(options.outputBytesMax ?? OUTPUT_BYTES_MAX_DEFAULT, options.keepsLast);
    output.collect(running.stdout);
    output.collect(running.stderr);
    let isTimedOut = false;
    const timer =
      options.timeoutMs === undefined
        ? undefined
        : setTimeout(() => {
            isTimedOut = true;
            void this.#kill(exec, running);
          }, options.timeoutMs);
    try {
      const exitCode = await running.exitCode;
      return { exitCode, output: output.bytes, isTimedOut };
    } finally {
      clearTimeout(timer);
      running.detach();
      this.#execs.delete(exec.id);
    }
  }

  /** Returns the IDs of a container's created and running execs. */
  idsOf(containerId: string): readonly string[] {
    return [...this.#execs.values()]
      .filter((exec) => exec.containerId === containerId && exec.status !== 'ended')
      .map((exec) => exec.id);
  }

  /** Drops the unstarted execs of a container that has exited. */
  containerEnded(containerId: string): void {
    for (const exec of [...this.#execs.values()]) {
      if (exec.containerId === containerId && exec.status === 'created') {
        this.#execs.delete(exec.id);
      }
    }
  }

  #get(execId: string): ExecEntry {
    const exec =
      this.#execs.get(execId) ??
      [...this.#execs.values()].find((each) => execId.length >= 12 && each.id.startsWith(execId));
    if (exec === undefined) {
      throw new SwarmError('not_found', `No such exec instance: ${execId}`);
    }
    return exec;
  }

  #claim(execId: string): ExecEntry {
    const exec = this.#get(execId);
    if (exec.status !== 'created') {
      const what = exec.status === 'running' ? 'is already running' : 'has already run';
      throw conflict(`exec command ${execId} ${what}`);
    }
    this.#requireRunning(exec.containerId);
    exec.status = 'running';
    return exec;
  }

  async #launch(
    exec: ExecEntry,
    options: {
      readonly attach: boolean;
      readonly size?: { rows: number; columns: number };
      readonly endsWithEngine?: boolean;
    },
  ): Promise<RunningExec> {
    const container = this.#requireRunning(exec.containerId);
    const tty = exec.config.tty ?? false;
    try {
      const request = {
        conmonPath: this.#context.conmonPath,
        runtime: runtimeOf(this.#context, container.record),
        containerId: exec.containerId,
        execId: exec.id,
        directory: this.#directory(exec),
        process: await this.#buildProcess(exec, container, options.size),
        processPath:
          secretVariablesOf(container.record).length === 0
            ? undefined
            : join(this.#context.paths.container(exec.containerId).privateRuntime, `exec-${exec.id}.json`),
        wantsStdin: (exec.config.attachStdin ?? false) && options.attach,
        tty,
        endsWithEngine: options.endsWithEngine ?? false,
      };
      const usesConmon = tty || !options.attach;
      const running = usesConmon ? await runConmonExec(request, options.attach) : await runPipedExec(request);
      exec.pid = running.pid;
      publishContainerEvent(this.#context, container, `exec_start: ${exec.config.cmd.join(' ')}`, {
        execID: exec.id,
      });
      void running.exitCode.then((exitCode) => {
        this.#recordExit(exec, container, exitCode);
      });
      return running;
    } catch (error: unknown) {
      const exitCode = startFailureExitCode(error);
      exec.hasFailedToStart = true;
      this.#recordExit(exec, container, exitCode === 127 ? exitCode : 126);
      throw error;
    }
  }

  #recordExit(exec: ExecEntry, container: ContainerEntry, exitCode: number): void {
    exec.status = 'ended';
    exec.exitCode = exitCode;
    publishContainerEvent(this.#context, container, 'exec_die', {
      execID: exec.id,
      exitCode: String(exitCode),
    });
    const timer = setTimeout(() => {
      this.#execs.delete(exec.id);
    }, EXITED_RETENTION_MS);
    timer.unref();
  }

  async #buildProcess(
    exec: ExecEntry,
    container: ContainerEntry,
    size: { rows: number; columns: number } | undefined,
  ): Promise<OciProcess> {
    const { bundle } = this.#context.paths.container(exec.containerId);
    const spec = JSON.parse(await readFile(join(bundle, 'config.json'), 'utf8')) as OciSpec;
    const root = `/proc/${String(container.record.state.pid)}/root`;
    const needsUsers = exec.config.user !== undefined && exec.config.user !== '';
    const built = unwrap(
      buildExecProcess(
        defined({
          config: exec.config,
          container: spec.process,
          ownOomScoreAdj: readOwnOomScore(),
          users: needsUsers ? readUserDatabase(root) : { passwd: '', group: '' },
          availableCapabilities: this.#context.availableCapabilities,
          consoleSize: size,
          groupAdd: container.record.config.security?.groupAdd,
          keepsHome:
            container.record.effective.env.some((entry) => entry.startsWith('HOME=')) ||
            secretVariablesOf(container.record).some(({ target }) => target === 'HOME'),
        }),
      ),
    );
    const { args, env, cwd } = built;
    const lookupError = checkExecutable({
      args,
      env,
      cwd,
      find: (path) => {
        const stats = statInRoot(root, path);
        return stats && { isDirectory: stats.isDirectory(), mode: stats.mode };
      },
    });
    if (lookupError !== undefined) {
      throw lookupError;
    }
    return built;
  }

  #requireRunning(ref: string): ContainerEntry {
    const entry = this.#context.containers.resolve(ref);
    requireRunning(entry.record, 'is paused, unpause the container before exec');
    return entry;
  }

  async #kill(exec: ExecEntry, running: RunningExec): Promise<void> {
    await this.#withTree(exec, killTree);
    if (!(await resolvesWithin(running.exitCode, RUNTIME_EXIT_MS))) {
      running.kill();
    }
  }

  /** Calls `signal` with the processes of an exec, as soon as the runtime has started them. Never rejects. */
  async #withTree(exec: ExecEntry, signal: (tree: ProcessTree, pid: number) => Promise<void>): Promise<void> {
    const { cgroups, containers, log } = this.#context;
    try {
      const path = cgroupsPathOf(this.#context, containers.resolve(exec.containerId).record);
      const pid = await this.#processId(exec);
      await signal({ roots: [pid, exec.pid], candidates: () => cgroupPids(cgroups, path) }, pid);
    } catch (err: unknown) {
      log.debug({ err, execId: exec.id }, 'failed to signal an exec process');
    }
  }

  /** Returns the pid of the process in the container, or 0 if the runtime has written none. */
  async #processId(exec: ExecEntry): Promise<number> {
    for (let waitedMs = 0; exec.status === 'running' && waitedMs < START_MS_MAX; waitedMs += START_POLL_MS) {
      const text = await readFile(join(this.#directory(exec), 'pid'), 'utf8').catch(() => '');
      const pid = Number.parseInt(text, 10);
      if (pid > 0) {
        return pid;
      }
      await delay(START_POLL_MS);
    }
    return 0;
  }

  #directory(exec: ExecEntry): string {
    return join(this.#context.paths.execs, exec.id);
  }
}
