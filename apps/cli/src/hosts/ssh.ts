import { existsSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { Duplex, Readable, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';

import { removeTreeSync } from '@skep/io/fs';
import { spawn, waitForExit } from '@skep/io/process';
import { SwarmError, errorMessage } from '@skep/kernel';

import { DETECT_PRIVILEGE } from './host-scripts.ts';
import { remoteCommand, scriptInput, type Privilege } from './remote-script.ts';
import { renderSshAddress, type SshAddress } from './ssh-address.ts';

/** The exit code of ssh for a connection error. */
const SSH_FAILED = 255;

export interface SshOptions {
  /** Private key file. Defaults to the user's SSH configuration and agent. */
  readonly identity?: string;
  /** Whether ssh can prompt for a host key or a password. */
  readonly isInteractive: boolean;
}

export interface ScriptOptions {
  readonly variables?: Readonly<Record<string, string>>;
  /** The script's stdin. */
  readonly data?: Readable;
}

/** Prompts for the sudo password of a host. `isRetry` is set after a wrong password. */
export type PasswordPrompt = (host: string, isRetry: boolean) => Promise<string>;

/** A host that runs scripts. */
export interface RemoteHost {
  readonly name: string;
  /**
   * Runs a script and returns its stdout.
   * @throws SwarmError `unavailable` if the connection fails, `failed_precondition` with the script's stderr.
   */
  run(script: string, options?: ScriptOptions): Promise<string>;
  close(): void;
}

/** A connection through the system's ssh. All steps share one ControlMaster, so ssh prompts only once. */
export class SshHost implements RemoteHost {
  readonly name: string;
  readonly #argv: readonly string[];
  readonly #cleanUp: () => void;
  #privilege: Privilege = 'none';
  #password: string | undefined;

  private constructor(address: SshAddress, argv: readonly string[], cleanUp: () => void) {
    this.name = renderSshAddress(address);
    this.#argv = argv;
    this.#cleanUp = cleanUp;
  }

  /** @throws SwarmError `unavailable` with the error from ssh. */
  static async connect(address: SshAddress, { identity, isInteractive }: SshOptions): Promise<SshHost> {
    // Socket paths are limited in length, so TMPDIR is not used. Only the owner can enter the directory.
    const folder = mkdtempSync('/tmp/skep-ssh-');
    const socket = join(folder, 's');
    const options = [
      ...['-T', '-o', `ControlPath=${socket}`, '-o', 'ControlPersist=no', '-o', 'RemoteCommand=none'],
      ...['-o', 'ClearAllForwardings=yes', '-o', 'ConnectTimeout=15'],
      ...['-o', 'ServerAliveInterval=15', '-o', 'ServerAliveCountMax=4'],
      ...(identity === undefined ? [] : ['-i', identity]),
      ...(address.port === undefined ? [] : ['-p', String(address.port)]),
      ...(address.user === undefined ? [] : ['-l', address.user]),
    ];
    const batch = ['-o', 'BatchMode=yes'];
    const master = spawn(
      'ssh',
      [...options, ...(isInteractive ? [] : batch), '-o', 'ControlMaster=yes', '-N', '--', address.host],
      { stdio: ['ignore', 'ignore', 'pipe'] },
    );
    const cleanUp = (): void => {
      // Remove the directory first: ssh deletes its socket on exit, which would race with the removal.
      removeTreeSync(folder);
      master.kill();
    };
    process.once('exit', cleanUp);
    const output: string[] = [];
    master.stderr.on('data', (chunk: Buffer) => output.push(chunk.toString()));
    let failure: string | undefined;
    master.once('error', (error) => {
      failure = `cannot run ssh: ${errorMessage(error)}; install the openssh-client package`;
    });
    master.once('close', () => {
      failure ??= output.join('').trim();
    });
    while (!existsSync(socket)) {
      if (failure !== undefined) {
        cleanUp();
        process.off('exit', cleanUp);
        throw new SwarmError('unavailable', sshRemedy(failure, { address, isInteractive }));
      }
      await delay(50);
    }
    return new SshHost(
      address,
      [...options, ...batch, '-o', 'ControlMaster=no', '--', address.host],
      cleanUp,
    );
  }

  /**
   * Detects how later scripts become root.
   * @throws SwarmError `permission_denied` if they cannot.
   */
  async becomeRoot(promptPassword: PasswordPrompt): Promise<void> {
    const privilege = lastLine(await this.run(DETECT_PRIVILEGE)) as Privilege;
    if (privilege === 'none') {
      throw new SwarmError(
        'permission_denied',
        'the user is not root and sudo is not installed; use ssh://root@..., or install sudo',
      );
    }
    this.#privilege = privilege;
    for (let tries = 0; privilege === 'sudo-password'; tries += 1) {
      this.#password = await promptPassword(this.name, tries > 0);
      const { status, stderr } = await this.#exec('true', {});
      if (status === 0) {
        return;
      }
      if (tries === 2 || !/try again|incorrect|no password/i.test(stderr)) {
        throw new SwarmError('permission_denied', `sudo failed: ${lastLines(stderr)}`);
      }
    }
  }

  async run(script: string, options: ScriptOptions = {}): Promise<string> {
    const { status, stdout, stderr } = await this.#exec(script, options);
    if (status === 0) {
      return stdout;
    }
    throw status === SSH_FAILED
      ? new SwarmError(
          'unavailable',
          `the connection was lost: ${lastLines(stderr) || 'no error output from ssh'}`,
        )
      : new SwarmError('failed_precondition', lastLines(stderr) || `exit code ${String(status)}`);
  }

  async #exec(
    script: string,
    { variables, data }: ScriptOptions,
  ): Promise<{ readonly status: number; readonly stdout: string; readonly stderr: string }> {
    const child = spawn('ssh', [...this.#argv, remoteCommand(this.#privilege)], {
      stdio: ['pipe', 'pipe', 'pipe'],
    });
    const out: Buffer[] = [];
    child.stdout.on('data', (chunk: Buffer) => out.push(chunk));
    const closed = waitForExit(child);
    // Ignore EPIPE from a script that has exited. Its exit code gives the reason.
    child.stdin.on('error', () => undefined);
    child.stdin.write(scriptInput(script, variables, this.#password));
    if (data === undefined) {
      child.stdin.end();
    } else {
      await pipeline(data, child.stdin).catch(() => undefined);
    }
    const { exitCode, stderr } = await closed;
    return {
      status: exitCode ?? SSH_FAILED,
      stdout: Buffer.concat(out).toString(),
      stderr,
    };
  }

  /** Runs a command as the SSH user, and returns its stdin and stdout. A failure destroys the stream with its stderr. */
  dial(command: string): Duplex {
    const child = spawn('ssh', [...this.#argv, command], { stdio: ['pipe', 'pipe', 'pipe'] });
    const exited = waitForExit(child);
    const output = async function* (): AsyncGenerator<Buffer> {
      yield* child.stdout as AsyncIterable<Buffer>;
      const { exitCode, stderr } = await exited;
      if (exitCode !== 0) {
        throw new SwarmError('unavailable', `"${command}" failed: ${lastLines(stderr)}`);
      }
    };
    // Ignore EPIPE from a command that has exited. Its exit code gives the reason.
    child.stdin.on('error', () => undefined);
    const input = new Writable({ write: (chunk: Buffer, _, done) => child.stdin.write(chunk, () => done()) });
    const readable = Readable.from(output(), { objectMode: false });
    return Duplex.from({ readable, writable: input }).once('close', () => child.kill());
  }

  close(): void {
    this.#cleanUp();
    process.off('exit', this.#cleanUp);
  }
}

/** Returns a script's result, skipping anything that the login shell printed before it. */
export function lastLine(text: string): string {
  return text.trim().split('\n').at(-1) ?? '';
}

function lastLines(text: string): string {
  return text
    .trim()
    .split('\n')
    .slice(-5)
    .join('\n')
    .replace(/^error: /, '');
}

/** Returns an ssh error with a remedy for the common cases. */
export function sshRemedy(
  output: string,
  { address, isInteractive }: { readonly address: SshAddress; readonly isInteractive: boolean },
): string {
  const text = lastLines(output) || 'ssh exited without an error message';
  const message = text.replace(/\.$/, '');
  const command = `ssh ${[
    ...(address.port === undefined ? [] : ['-p', String(address.port)]),
    address.user === undefined ? address.host : `${address.user}@${address.host}`,
  ].join(' ')}`;
  if (/REMOTE HOST IDENTIFICATION HAS CHANGED/.test(output)) {
    return `the SSH host key has changed; verify the new key, then run "ssh-keygen -R ${address.host}"`;
  }
  if (!isInteractive && /host key verification failed/i.test(output)) {
    return `${message}; the host key cannot be confirmed without a terminal, so run "${command}" once first`;
  }
  if (/permission denied/i.test(output)) {
    return `${message}; specify a key with --identity, or check that "${command}" works`;
  }
  return text;
}
