import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { SwarmError } from '@skep/kernel';

/** From Debian's `faketime` package. */
const LIBRARY = `/usr/lib/${process.arch === 'arm64' ? 'aarch64' : 'x86_64'}-linux-gnu/faketime/libfaketimeMT.so.1`;

/** swarmd starts the manager through this program, with a clean environment. */
const SETPRIV = '/usr/bin/setpriv';

/**
 * Per-host wall clock, implemented with libfaketime because the kernel has no namespace for it. The monotonic clock is
 * unaffected, and containers see the machine's clock.
 */
export class HostClock {
  readonly #folder: string;
  readonly #library: string;

  constructor(folder: string, library: string = LIBRARY) {
    this.#library = library;
    this.#folder = folder;
  }

  get #offsetFile(): string {
    return join(this.#folder, 'offset');
  }

  /** Enables the fake clock from the host's next start. */
  enable(): void {
    this.#requireLibrary();
    const bin = join(this.#folder, 'bin');
    mkdirSync(bin, { recursive: true });
    const { PATH: _path, ...variables } = this.#variables();
    const settings = Object.entries(variables).map(([name, value]) => `${name}=${value}`);
    // libfaketime keeps a semaphore per process and cannot open another user's, so load it after the user switch.
    const script = [
      '#!/bin/sh',
      // Other callers, such as Git sync, inherit the library or do not need it.
      `[ "$3 $4" = '--init-groups --' ] || exec ${SETPRIV} "$@"`,
      'user=$1 group=$2',
      'shift 4',
      `exec ${SETPRIV} "$user" "$group" --init-groups -- env ${settings.join(' ')} "$@"`,
    ];
    writeFileSync(join(bin, 'setpriv'), `${script.join('\n')}\n`, { mode: 0o755 });
    this.set('+0');
  }

  /** Sets the offset from the machine's clock, such as `+100d` or `-1h`. Takes effect within a second. */
  set(offset: string): void {
    if (!existsSync(this.#folder) || !/^[+-]\d+(\.\d+)?[smhdy]?$/.test(offset)) {
      throw new SwarmError(
        'invalid_argument',
        'setting a clock requires an offset such as +100d or -1h, and a lab that was started with --clocks',
      );
    }
    this.#requireLibrary();
    // A process that reads a truncated file would see the machine's time for a second.
    writeFileSync(`${this.#offsetFile}.new`, `${offset}\n`);
    renameSync(`${this.#offsetFile}.new`, this.#offsetFile);
  }

  /** Returns the environment for swarmd. */
  environment(): NodeJS.ProcessEnv {
    return existsSync(this.#offsetFile) ? { ...process.env, ...this.#variables() } : process.env;
  }

  /** The dynamic linker ignores a missing library, so the clock would not change. */
  #requireLibrary(): void {
    if (!existsSync(this.#library)) {
      throw new SwarmError(
        'failed_precondition',
        `--clocks: ${this.#library} is missing; run "apt-get install faketime" and start the lab again`,
      );
    }
  }

  #variables(): Record<string, string> {
    return {
      PATH: `${join(this.#folder, 'bin')}:${process.env['PATH'] ?? ''}`,
      LD_PRELOAD: this.#library,
      FAKETIME_TIMESTAMP_FILE: this.#offsetFile,
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
      FAKETIME_CACHE_DURATION: '1',
    };
  }
}
