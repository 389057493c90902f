import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, constants, openSync, writeSync } from 'node:fs';
import { ReadStream } from 'node:tty';

import koffi from 'koffi';

const libc = koffi.load('libc.so.6');
const unlockpt = libc.func('int unlockpt(int fd)');
const ptsname = libc.func('const char *ptsname(int fd)');
const ioctl = libc.func('int ioctl(int fd, unsigned long request, const void *argument)');

const TIOCSWINSZ = 0x5414;
/** Size of the scrollback buffer. */
const TEXT_MAX = 1_000_000;

export interface TerminalSize {
  readonly rows: number;
  readonly columns: number;
}

/** Runs a program on a pseudo-terminal, so that a test can read its screen, type and resize the window. */
export class Terminal {
  readonly #master: number;
  readonly #reader: ReadStream;
  readonly #child: ChildProcess;
  readonly #exit: Promise<number | null>;
  #text = '';

  /** Starts a program with the terminal as its input, output and controlling terminal. */
  constructor(argv: readonly string[], size: TerminalSize, env: NodeJS.ProcessEnv) {
    this.#master = openSync('/dev/ptmx', constants.O_RDWR | constants.O_NOCTTY);
    if ((unlockpt(this.#master) as number) !== 0) {
      throw new Error('no terminal is to be had');
    }
    this.resize(size);
    const slave = openSync(ptsname(this.#master) as string, constants.O_RDWR | constants.O_NOCTTY);
    this.#child = spawn('setsid', ['--ctty', '--wait', ...argv], { stdio: [slave, slave, slave], env });
    closeSync(slave);
    this.#exit = new Promise((resolve) => this.#child.once('close', resolve));
    this.#reader = new ReadStream(this.#master);
    this.#reader.setEncoding('utf8').on('data', (text: string) => {
      this.#text = (this.#text + text).slice(-TEXT_MAX);
    });
    // Reading fails with EIO once the slave side is closed.
    this.#reader.on('error', () => undefined);
  }

  /** The output since the start or the last `clear`. */
  get text(): string {
    return this.#text;
  }

  clear(): void {
    this.#text = '';
  }

  type(text: string): void {
    writeSync(this.#master, text);
  }

  /** Sets the window size. The kernel sends SIGWINCH to the foreground process group. */
  resize({ rows, columns }: TerminalSize): void {
    const size = new Uint16Array([rows, columns, 0, 0]);
    if ((ioctl(this.#master, TIOCSWINSZ, size) as number) !== 0) {
      throw new Error('the terminal cannot be resized');
    }
  }

  /** Resolves to the program's exit code. */
  exit(): Promise<number | null> {
    return this.#exit;
  }

  /** Closes the terminal, which sends SIGHUP, and kills the program if it is still running. */
  async close(): Promise<void> {
    this.#reader.destroy();
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      this.#child.kill('SIGKILL');
    }
    await this.#exit;
  }
}
