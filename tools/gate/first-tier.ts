import { isTestFile, isUnitTest } from './changed.ts';

/** What `npm test` may use in a fresh clone, including the installation and the build. */
export const CPU_SECONDS_BUDGET = 1500;

/**
 * The integration and browser tests of `npm test`, by the feature that they exercise on real parts. All others run only
 * in `npm run test:full`. Add a file only for a main feature that has none, and stay within the budget.
 */
const FEATURES: Readonly<Record<string, readonly string[]>> = {
  'containers, buildx and Docker Compose': ['agent/src/docker-api/integration/docker-compose-2.itest.ts'],
  'encrypted networks': ['tests/integration/encrypted-networks.itest.ts'],
  'registry images, services, stacks, secrets, updates, overlay networks and the routing mesh': [
    'tests/integration/docker-cli.itest.ts',
  ],
  'scheduled jobs': ['tests/integration/schedules.itest.ts'],
  autoscaling: ['tests/integration/autoscale.itest.ts'],
  'Git sync, builds, domains, certificates and failover': ['tests/integration/push-to-https.itest.ts'],
  'volume moves, backups and restores': ['tests/integration/database.itest.ts'],
  'the data and history of the first and the previous release': ['tests/compatibility/stored-data.itest.ts'],
  'the manual and the REST API of the previous release': [
    'tests/compatibility/manual-syntax.itest.ts',
    'tests/compatibility/schemas.itest.ts',
  ],
  'the console': ['apps/console/test/browser/main-journeys.spec.ts'],
};

export const LISTED_FILES: readonly string[] = Object.values(FEATURES).flat();

export function isLeftToFullTier(file: string): boolean {
  const isSoakOnly = file.startsWith('tests/chaos/');
  return isTestFile(file) && !isUnitTest(file) && !isSoakOnly && !LISTED_FILES.includes(file);
}

/**
 * Describes the test files that `npm test` leaves out, given their text. A table or a loop counts as one test, because
 * the exact number is known only after a file has been loaded.
 */
export function formatLeftOut(sources: readonly string[]): string {
  const tests = sources.flatMap(
    (text) => text.match(/^\s*(test|it)(\.(each|for|skipIf|runIf|concurrent))*[(<]/gm) ?? [],
  );
  return `Left to the full tier: at least ${tests.length} tests in ${sources.length} files. Run them with "npm run test:full".`;
}
