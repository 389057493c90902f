import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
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

  constructor(folder: string) {
    this.#folder = folder;
  }

  get #offsetFile(): string {
    return join(this.#folder, 'offset');
  }

  /** Enables the fake clock from the host's next start. */
  enable(): void {
    const bin = join(this.#folder, 'bin');
    mkdirSync(bin, { recursive: true });
    const { PATH: _path, ...variables } = this.#variables();
    const settings = Object.entries(variables).map(([name, value]) => `${name}=${value}`);
    // libfaketime keeps a semaphore per process and cannot open another user's, so load it after the user switch.
    const script = [
      '#!/bin/sh',
      'user=$1 group=$2 groups=$3',
      'shift 4',
      `exec ${SETPRIV} "$user" "$group" "$groups" -- env ${settings.join(' ')} "$@"`,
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
    writeFileSync(this.#offsetFile, `${offset}\n`);
  }

  /** Returns the environment for swarmd. */
  environment(): NodeJS.ProcessEnv {
    return existsSync(this.#offsetFile) ? { ...process.env, ...this.#variables() } : process.env;
  }

  #variables(): Record<string, string> {
    return {
      PATH: `${join(this.#folder, 'bin')}:${process.env['PATH'] ?? ''}`,
      LD_PRELOAD: LIBRARY,
      FAKETIME_TIMESTAMP_FILE: this.#offsetFile,
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
      FAKETIME_CACHE_DURATION: '1',
    };
  }
}
