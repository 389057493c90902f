import { mkdtempSync, rmSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';

/** Variables that point a program to the caller's cluster, database, repository, configuration or credentials. */
const CALLER_VARIABLES = [
  /^(SKEP|SWARMD?)_/,
  /^(DOCKER|COMPOSE|BUILDX|BUILDKIT|TESTCONTAINERS|CONTAINER[SD]?|REGISTRY)_/,
  /^(DATABASE_URL$|PG[A-Z])/,
  /^(AWS|RCLONE|ETCD|ETCDCTL|SSH|XDG)_/,
  // GIT_SSL_ variables only name the CAs of the machine.
  /^GIT_(?!SSL_CA)/,
  /^(NOTIFY_SOCKET|JOURNAL_STREAM|LISTEN_(FDS|PID)|WATCHDOG_(PID|USEC))$/,
  // It would add escape sequences to the output that tests compare.
  /^FORCE_COLOR$/,
];

/** Settings of the tests themselves. Start the name of a new one with SKEP_TEST_. */
const TEST_SETTINGS =
  /^SKEP_(TEST_\w+|LAB|SOAK|SEED|ROUNDS|BOOT|AFTER_REBOOT|SERVERS|MACHINE_IMAGE|E2E_KEEP|COMPOSE_FILES|UDP_RATE|FUZZ_RUNS|(FUZZ|BIG_LISTS|LINEARIZABILITY)_SECONDS)$/;

/** Whether tests must not inherit a variable. */
export function isCallerVariable(name: string): boolean {
  return CALLER_VARIABLES.some((pattern) => pattern.test(name)) && !TEST_SETTINGS.test(name);
}

/**
 * Hides the caller's variables, contexts and credentials from this process and its children, so that no test can act on
 * a real cluster. It is the global setup of every Vitest and Playwright configuration.
 * @returns a function that removes the temporary home directory
 */
export default function isolateEnvironment(): () => void {
  const { env } = process;
  // Tests that install packages need the caller's mirrors and download cache.
  env['npm_config_userconfig'] ??= join(homedir(), '.npmrc');
  env['npm_config_cache'] ??= join(homedir(), '.npm');
  for (const name of Object.keys(env).filter(isCallerVariable)) {
    Reflect.deleteProperty(env, name);
  }
  const home = mkdtempSync(join(tmpdir(), 'skep-home-'));
  env['HOME'] = home;
  return () => {
    rmSync(home, { recursive: true, force: true });
  };
}
