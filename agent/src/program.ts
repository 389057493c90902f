import { existsSync, fstatSync, mkdirSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';

import { pino, type Logger } from 'pino';

import { allowSlowAddresses } from '@skep/io/address-selection';
import { startMemoryTrimming } from '@skep/io/memory-trimming';
import { trustSystemCas } from '@skep/io/system-cas';
import { DELAY_MAX_MS, processTimers } from '@skep/io/timers';
import { INVARIANT_EXIT_CODE, SwarmError, errorMessage, isJournal, journalLine, logFile } from '@skep/kernel';

import {
  PRODUCT_VERSION,
  agentPaths,
  configFileOf,
  readCommandLine,
  type AgentConfig,
  type CommandLine,
} from './config/agent-config.ts';
import { CONFIG_FILE, readConfigFile } from './config/config-file.ts';
import { formatUsage } from './config/help.ts';
import { hidePasswordsInCommandLine } from './config/hide-passwords.ts';
import { findMissingOnHost, withInstalledPaths } from './config/installed.ts';
import { enterPrivateMountNamespace } from './engine/runtime/cgroup-host.ts';
import { migrateDataRoot } from './migrations/migrate.ts';
import { disableCoreDumps } from './process/core-dumps.ts';
import { limitFreeMemory } from './process/native-memory.ts';
import { readPidFile, recordProcess, writePidFile } from './process/process-record.ts';
import { prioritizeAgent } from './supervise/host/process-priority.ts';
import { createRootDirectories } from './supervise/host/root-directories.ts';
import { takeHostService } from './supervise/systemd/host-service.ts';
import { isHostShuttingDown } from './supervise/systemd/host-shutdown.ts';
import { rejectPendingConnections } from './supervise/systemd/reject-pending.ts';
import { getActivatedSockets, withInheritableSockets } from './supervise/systemd/socket-activation.ts';
import { Swarmd } from './swarmd.ts';

/** Shutdown deadline; containers keep running. During a host shutdown, systemd enforces the deadline instead. */
const STOP_TIMEOUT_MS = 10_000;
/** Exit code for invalid settings, after which systemd does not restart swarmd. */
const USAGE_EXIT_CODE = 2;

/** Logs JSON lines, or readable lines with a priority prefix when stderr is the journal. */
function createLogger(config: AgentConfig): Logger {
  const output = fstatSync(2).isFile()
    ? logFile((bytes) => writeSync(2, bytes))
    : pino.destination({ fd: 2, sync: true });
  const journal = { write: (line: string) => output.write(journalLine(line)) };
  return pino(
    {
      level: config.logLevel,
      base: { component: 'swarmd', host: config.hostname },
      formatters: { level: (label) => ({ level: label }) },
      timestamp: pino.stdTimeFunctions.isoTime,
      redact: ['token', '*.token', 'keyPem', '*.keyPem', 'env', '*.env'],
    },
    isJournal(process.env['JOURNAL_STREAM'], fstatSync(2)) ? journal : output,
  );
}

/** Ensures that only one swarmd uses a run root. @throws SwarmError `failed_precondition` if another one is running. */
function claimPidFile(path: string): void {
  const other = readPidFile(path);
  if (other !== undefined && other.pid !== process.pid) {
    throw new SwarmError(
      'failed_precondition',
      `another swarmd (pid ${String(other.pid)}) is using this run root; stop it or choose another --run-root`,
    );
  }
  mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
  writePidFile(path, recordProcess(process.pid));
}

function assertRoot(): void {
  if (process.getuid?.() !== 0) {
    throw new SwarmError(
      'failed_precondition',
      'swarmd must run as root to create namespaces, mounts and networks',
    );
  }
}

async function waitForStopSignal(log: Logger): Promise<void> {
  const signal = await new Promise<NodeJS.Signals>((resolve) => {
    process.once('SIGTERM', resolve);
    process.once('SIGINT', resolve);
  });
  log.info({ signal }, 'swarmd is stopping');
}

async function run(config: AgentConfig): Promise<void> {
  assertRoot();
  // Several users need access to the directories. Secret files set their mode explicitly.
  process.umask(0o022);
  // On hosts with hybrid cgroups this re-executes the program.
  withInheritableSockets(process.env, process.pid, () => {
    enterPrivateMountNamespace(config.runRoot);
  });
  const paths = agentPaths(config);
  const log = createLogger(config);
  claimPidFile(paths.pidFile);
  // A warning of Node.js must not be fatal when the log is on a full disk.
  process.stderr.on('error', () => undefined);
  process.on('uncaughtException', (error) => {
    log.fatal({ err: error }, 'swarmd failed');
    process.exit(INVARIANT_EXIT_CODE);
  });
  disableCoreDumps();
  prioritizeAgent(log);
  trustSystemCas();
  allowSlowAddresses();
  limitFreeMemory();
  void startMemoryTrimming(processTimers, log);
  const host = takeHostService(process.env, process.pid);
  // processTimers do not keep the process alive, and no socket is open early in startup or late in shutdown.
  setInterval(() => undefined, DELAY_MAX_MS);
  createRootDirectories(config);
  await migrateDataRoot(config.dataRoot, log);
  const swarmd = new Swarmd(config, log, host);
  await swarmd.start();
  host.service.ready();
  log.info({ version: PRODUCT_VERSION, socket: paths.apiSocket }, 'swarmd is ready');
  await waitForStopSignal(log);
  host.service.stopping();
  const isShutdown = await isHostShuttingDown(host.service, log);
  log.info({}, isShutdown ? 'the host is shutting down; stopping containers' : 'leaving containers running');
  if (!isShutdown) {
    setTimeout(() => {
      log.error({}, 'swarmd shutdown timed out');
      process.exit(1);
    }, STOP_TIMEOUT_MS).unref();
  }
  await swarmd.stop({ withContainers: isShutdown });
  rmSync(paths.pidFile, { force: true });
  process.exit(0);
}

/** Prints all errors, or the effective settings. Errors produce the same exit code as a start with them. */
function checkConfig({ problems, settings, config }: CommandLine & { readonly kind: 'check' }): void {
  const missing =
    config === undefined ? [] : findMissingOnHost(config, existsSync, readFileSync('/etc/group', 'utf8'));
  const all = [...problems, ...missing];
  if (all.length === 0) {
    process.stdout.write(settings);
  } else {
    process.stderr.write(`${all.join('\n')}\n`);
    process.exitCode = USAGE_EXIT_CODE;
  }
}

async function main(): Promise<void> {
  hidePasswordsInCommandLine();
  const args = process.argv.slice(2);
  const configPath = configFileOf(args);
  const file = await readConfigFile(configPath ?? CONFIG_FILE, configPath === undefined);
  const commandLine = readCommandLine(args, process.env, file);
  switch (commandLine.kind) {
    case 'help':
      process.stdout.write(formatUsage());
      return;
    case 'version':
      process.stdout.write(`swarmd ${PRODUCT_VERSION}\n`);
      return;
    case 'check':
      checkConfig(commandLine);
      return;
    case 'run':
      await run(withInstalledPaths(commandLine.config, fileURLToPath(import.meta.url), existsSync));
  }
}

// Read now, because startup removes the socket activation variables from the environment.
const activatedSockets = getActivatedSockets(process.env, process.pid);

main().catch(async (error: unknown) => {
  const priority = isJournal(process.env['JOURNAL_STREAM'], fstatSync(2)) ? '<3>' : '';
  const lines = errorMessage(error).split('\n');
  process.stderr.write(lines.map((line) => `${priority}swarmd: ${line}\n`).join(''));
  if (!(error instanceof SwarmError) || error.code !== 'invalid_argument') {
    process.exit(1);
  }
  const addresses = [...activatedSockets.values()].map((fd) => ({ fd }));
  await rejectPendingConnections(addresses, `swarmd cannot start: ${errorMessage(error)}`).catch(
    () => undefined,
  );
  process.exit(USAGE_EXIT_CODE);
});
