import { parseArgs } from 'node:util';

import { fail, ok, type Result } from '@skep/kernel';

import { KERNEL_SUITES } from './suites.ts';

export const DEFAULT_TESTS: readonly string[] = Object.values(KERNEL_SUITES).flat();

export const USAGE = `usage: npm run vm -- [options] [test file...]

Run integration tests in a Debian 12 virtual machine that has only cgroup v2. Requires root.
The first run builds a disk image from Debian packages, which takes a few minutes, and caches it in .cache/vm.

  test file      *.itest.ts of agent/ or libs/. Default:
                 ${DEFAULT_TESTS.join('\n                 ')}
  --test-name P  run only the tests whose names match this pattern
  --accel NAME   kvm or tcg (software emulation); the default is kvm if it is available
  --cpus N       number of CPUs (default 2 with kvm, 1 with tcg)
  --memory MIB   memory size (default 2048)
  --minutes N    timeout (default 90)
  --clean        remove the cached disk image and exit
  --help         show this help

A test can continue after a reboot: see docker-dev/vm/guest-script.ts.
The last line is "N passed, N failed, N skipped"; the exit code is that of the tests. Ctrl-C stops the machine.`;

export type Accelerator = 'kvm' | 'tcg';

export interface VmOptions {
  readonly verb: 'run' | 'clean' | 'help';
  readonly tests: readonly string[];
  /** Test name pattern, or null for all tests. */
  readonly testName: string | null;
  /** Null selects one automatically. */
  readonly accelerator: Accelerator | null;
  /** Null selects the default of the accelerator. */
  readonly cpus: number | null;
  readonly memoryMib: number;
  readonly minutesMax: number;
}

/** Parses the arguments of `npm run vm`. Fails with `invalid_argument` and names the invalid option. */
export function readOptions(argv: readonly string[]): Result<VmOptions> {
  let parsed: { values: Record<string, string | boolean | undefined>; positionals: string[] };
  try {
    parsed = parseArgs({
      args: [...argv],
      allowPositionals: true,
      options: {
        accel: { type: 'string' },
        'test-name': { type: 'string' },
        cpus: { type: 'string' },
        memory: { type: 'string', default: '2048' },
        minutes: { type: 'string', default: '90' },
        clean: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    });
  } catch (error: unknown) {
    return fail('invalid_argument', error instanceof Error ? error.message : String(error));
  }
  const { values, positionals } = parsed;
  const accelerator = textOf(values['accel']);
  if (accelerator !== null && accelerator !== 'kvm' && accelerator !== 'tcg') {
    return fail('invalid_argument', `--accel: ${accelerator} is neither kvm nor tcg`);
  }
  const numbers = { cpus: [1, 64], memory: [512, 65_536], minutes: [1, 600] } as const;
  for (const [name, [min, max]] of Object.entries(numbers)) {
    const value = numberOf(values[name]) ?? min;
    if (!Number.isInteger(value) || value < min || value > max) {
      return fail(
        'invalid_argument',
        `--${name}: ${String(values[name])} is not an integer from ${String(min)} to ${String(max)}`,
      );
    }
  }
  const invalid = positionals.find((path) => !/^(agent|libs)\/[\w./-]+\.itest\.ts$/.test(path));
  if (invalid !== undefined) {
    return fail(
      'invalid_argument',
      `${invalid} is not an integration test of agent/ or libs/: name a path such as ${DEFAULT_TESTS[0] ?? ''}`,
    );
  }
  return ok({
    verb: values['help'] === true ? 'help' : values['clean'] === true ? 'clean' : 'run',
    tests: positionals.length > 0 ? positionals : DEFAULT_TESTS,
    testName: textOf(values['test-name']),
    accelerator,
    cpus: numberOf(values['cpus']),
    memoryMib: Number(values['memory']),
    minutesMax: Number(values['minutes']),
  });
}

function numberOf(value: string | boolean | undefined): number | null {
  return value === undefined ? null : Number(value);
}

function textOf(value: string | boolean | undefined): string | null {
  return typeof value === 'string' ? value : null;
}
