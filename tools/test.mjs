// npm test: sets up and runs everything, from format to browser. The last line is `N passed, N failed`.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { checkStatic, generate, runUnitTests } from './check.mjs';
import { runChild } from './child.mjs';
import { NODE, ROOT, prepare, withObstacles } from './prepare.mjs';
import { playwrightTroubles, tellTroubles } from './troubles.mjs';
import { runVitest, sumOf } from './vitest-report.mjs';

/**
 * Simulated runs: groups of managers are cheap, whole clusters are not. The seeds before the first of these are run by the
 * simulator's own tests (worlds.itest.ts).
 */
const SIMULATION_SEEDS = { raft: { from: 41, seeds: 210 }, swarm: { from: 5, seeds: 26 } };
const NODE_SCRIPT = [NODE, '--disable-warning=ExperimentalWarning'];
const REPORTERS = ['--reporter=line,json'];
const ITEST_CONFIG = 'vitest.itest.config.ts';
const SIMULATOR = 'libs/sim';
/** On loopback, or with programs that end at once: they wait more than they work. */
const MANAGERS = ['libs/controlplane', 'apps/manager', 'tests/compose'];
const RELEASED = 'tests/operations/released';
/** The engine's tests mount and unmount as swarmd does: in a mount namespace of their own. */
const PRIVATE_MOUNTS = ['unshare', '--mount', '--propagation', 'private'];

const say = (line) => process.stdout.write(`${line}\n`);
const total = { passed: 0, failed: 0, troubles: [] };

async function stage(name, run) {
  const started = performance.now();
  say(`\n== ${name}`);
  const { passed, failed, troubles } = await run();
  total.passed += passed;
  total.failed += failed;
  total.troubles.push(...troubles);
  say(
    `== ${name}: ${passed} passed, ${failed} failed in ${((performance.now() - started) / 1000).toFixed(0)} s`,
  );
}

/** On a clock of its own: it takes what others leave of the processors, and finds the same. */
async function simulate() {
  const prefix = ['nice', '-n', '19'];
  const troubles = [];
  for (const [world, { from, seeds }] of Object.entries(SIMULATION_SEEDS)) {
    const script = [
      'libs/sim/src/main.ts',
      '--world',
      world,
      '--from',
      String(from),
      '--seeds',
      String(seeds),
    ];
    const argv = [...prefix, ...NODE_SCRIPT, ...script];
    const { code, words } = await runChild(argv, { isHeldBack: true });
    if (code !== 0) {
      troubles.push({ name: `simulated world "${world}"`, words, isFlaky: false });
    }
  }
  const args = [SIMULATOR, '--file-parallelism', '--test-timeout=1800000'];
  const itself = await runVitest('the simulator itself', ITEST_CONFIG, args, { prefix, isHeldBack: true });
  return {
    passed: Object.keys(SIMULATION_SEEDS).length - troubles.length + itself.passed,
    failed: troubles.length + itself.failed,
    troubles: [...troubles, ...itself.troubles],
  };
}

/**
 * What finds the same at any pace. It begins when the unit tests are over, which leave nothing of the processors, and takes
 * what the tests of managers, engine and clusters leave.
 */
async function besides() {
  const said = ['static checks\n'];
  const checked = await checkStatic((text) => said.push(text));
  process.stdout.write(`\n${said.join('')}`);
  return sumOf([checked, await simulate()]);
}

/** Runs the browser tests `name` by `argv`, whose reporters must include `json`. */
async function browser(name, argv, cwd = ROOT) {
  const folder = mkdtempSync(join(tmpdir(), 'skep-e2e-'));
  const report = join(folder, 'report.json');
  const { code, words } = await runChild(argv, {
    env: { PLAYWRIGHT_JSON_OUTPUT_FILE: report },
    cwd,
  });
  const ended = { name, words: `ended with code ${code}\n${words}`, isFlaky: false };
  try {
    const { stats, suites } = JSON.parse(readFileSync(report, 'utf8'));
    const troubles = playwrightTroubles({ suites });
    const isUnexplained = code !== 0 && stats.unexpected === 0;
    return {
      passed: stats.expected + stats.flaky,
      failed: stats.unexpected + (isUnexplained ? 1 : 0),
      troubles: isUnexplained ? [...troubles, ended] : troubles,
    };
  } catch {
    return { passed: 0, failed: 1, troubles: [ended] };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Whole clusters, and then one with its browser, beside single hosts and what is done with running clusters: both wait more
 * than they work, and neither sees the other. A third at the same time would make hosts too slow for the limits that are
 * tested. Files move between tests/integration and tests/operations so that both lanes end together.
 */
async function integrate() {
  const clusters = 'tests/integration';
  const others = ['agent/src/engine', SIMULATOR, ...MANAGERS, clusters, RELEASED];
  const inTurn = async () => {
    await stage('whole clusters', () => runVitest('whole clusters', ITEST_CONFIG, [clusters]));
    await stage('browser', () => browser('browser', [...NODE_SCRIPT, 'tests/e2e/run.ts', ...REPORTERS]));
  };
  const singleHosts = () =>
    runVitest(
      'single hosts',
      ITEST_CONFIG,
      others.flatMap((folder) => ['--exclude', `${folder}/**`]),
      { isHeldBack: true, env: { SKEP_LAB: 'side' } },
    );
  await Promise.all([inTurn(), stage('single hosts', singleHosts)]);
}

await withObstacles(async () => {
  await prepare('tests', say);
  await stage('unit tests', async () => sumOf([await generate(), await runUnitTests()]));
  const beside = besides();
  await stage('managers', () =>
    runVitest('whole managers', ITEST_CONFIG, [...MANAGERS, '--file-parallelism', '--max-workers=3']),
  );
  await stage('engine', () =>
    runVitest('on a real runtime', ITEST_CONFIG, ['agent/src/engine'], { prefix: PRIVATE_MOUNTS }),
  );
  await integrate();
  await stage('static checks and simulation', () => beside);
  // Alone: on a busy machine managers of the released version elect another leader, and that one moves tasks too early.
  await stage('released version', () => runVitest('the released version', ITEST_CONFIG, [RELEASED]));
  // Against a manager in memory: faults, sizes and rivals that a real cluster shows only now and then.
  await stage('console', () =>
    browser('console', ['playwright', 'test', ...REPORTERS], join(ROOT, 'apps/console')),
  );
  process.exitCode = total.failed === 0 ? 0 : 1;
});
if (process.exitCode !== 0 && total.passed + total.failed === 0) {
  total.failed = 1;
}
say(`\n${tellTroubles(total.troubles)}\n${total.passed} passed, ${total.failed} failed`);
