import type { SimBackups } from './sim-backups.ts';
import type { SimDisks } from './sim-disks.ts';

/** What the extensions of the storage world share. */
export interface StorageParts {
  readonly disks: SimDisks;
  readonly backups: SimBackups;
  readonly env: { readonly newId: () => string };
}
