// What the compatibility tests need to open the history of a release.
export type { Database } from '../src/history/database.ts';
export { findInstallations, type Installation } from '../src/history/embedded/installations.ts';
export { usageTable } from '../src/history/migrations/02-usage-table.ts';
export type { PowerLossOptions } from './power-loss-child.ts';
export { DatabaseFixture, unprivileged } from './test-database.ts';

export const POWER_LOSS_CHILD: string = `${import.meta.dirname}/power-loss-child.ts`;
