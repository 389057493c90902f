import { existsSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { errorMessage, isSwarmError } from '@skep/kernel';

import { createRunFolder, removeCache, removeStale } from './cache.ts';
import { recipeDigest } from './image-recipe.ts';
import { provideImage } from './image.ts';
import { chooseAccelerator, runMachine } from './machine.ts';
import { USAGE, readOptions, type VmOptions } from './options.ts';
import { createProjectDisk } from './project-disk.ts';
import { REPORT_BYTES, readReport, type TestOutcome } from './report.ts';

/** `npm run vm`: runs integration tests in a Debian VM that has only cgroup v2. */

const EXIT_USAGE = 2;
const EXIT_INTERRUPTED = 130;
const MINUTE_MS = 60_000;
const BOOT_LINES_SHOWN = 30;

const log = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

async function runTests(options: VmOptions, signal: AbortSignal): Promise<TestOutcome> {
  removeStale(recipeDigest());
  const scratch = createRunFolder();
  try {
    const image = await provideImage({ scratch, signal, log });
    log('packing the project');
    const project = await createProjectDisk({ scratch, signal, guest: options });
    const report = join(scratch, 'report.img');
    writeFileSync(report, '');
    truncateSync(report, REPORT_BYTES);
    const bootLog = join(scratch, 'boot.log');
    const accelerator = options.accelerator ?? (await chooseAccelerator());
    const isForced = options.accelerator !== null;
    const emulation = `software emulation${isForced ? '' : ' (KVM does not work here)'}, which takes some minutes`;
    log(`booting with ${accelerator === 'kvm' ? 'KVM' : emulation}`);
    const end = await runMachine({
      disks: { ...image, project, report, bootLog },
      shape: { ...options, accelerator },
      scratch,
      timeoutMs: options.minutesMax * MINUTE_MS,
      signal,
      onConsole: (chunk) => process.stdout.write(chunk),
    });
    const outcome = readReport(readFileSync(report));
    if (outcome === undefined) {
      const minutes = String(options.minutesMax);
      log(
        end === 'late'
          ? `The machine did not finish within ${minutes} minutes; increase --minutes.`
          : 'The machine powered off before the tests finished. Last kernel messages:',
      );
      log(lastLines(bootLog));
    }
    return outcome ?? { exitCode: 1, passed: 0, failed: 1, skipped: 0 };
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

function lastLines(path: string): string {
  const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
  return text.trim().split('\n').slice(-BOOT_LINES_SHOWN).join('\n');
}

async function main(): Promise<number> {
  const options = readOptions(process.argv.slice(2));
  if (!options.ok) {
    process.stderr.write(`${options.error.message}\n\n${USAGE}\n`);
    return EXIT_USAGE;
  }
  if (options.value.verb === 'help') {
    log(USAGE);
    return 0;
  }
  if (options.value.verb === 'clean') {
    const activeRuns = removeCache();
    log(
      activeRuns === 0
        ? 'Removed the cached disk image.'
        : `Kept the files of ${String(activeRuns)} active run(s).`,
    );
    return 0;
  }
  const interruption = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => {
      interruption.abort();
    });
  }
  try {
    const { exitCode, passed, failed, skipped } = await runTests(options.value, interruption.signal);
    log(`${String(passed)} passed, ${String(failed)} failed, ${String(skipped)} skipped`);
    return exitCode;
  } catch (error: unknown) {
    process.stderr.write(`vm: ${errorMessage(error)}\n`);
    return isSwarmError(error) && error.code === 'cancelled' ? EXIT_INTERRUPTED : 1;
  }
}

process.exitCode = await main();
