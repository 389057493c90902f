import { LEVEL_9 } from './level-9/index.ts';
import { LEVEL_10 } from './level-10/index.ts';
import type { Migration } from './migration.ts';

/** All migrations, in order. The last level is `MANAGER_LEVEL`. */
export const MIGRATIONS: readonly Migration[] = [LEVEL_9, LEVEL_10];
