import { hostname } from 'node:os';

import { SwarmError } from '@skep/kernel';
import { formatBackupDestination, type BackupDestinationSpec } from '@skep/model';

import { BackupKey } from '../backups/format/backup-file.ts';
import { openStorage } from '../backups/storage/open-storage.ts';
import { StoredCluster } from './stored-cluster.ts';

/** A user waits for the listing, so a wrong endpoint must fail within seconds. */
const LIST_ATTEMPTS = 3;

/** A backup destination, as it was listed when it was opened. Nothing is written to it. */
export class DestinationReader {
  readonly title: string;
  readonly #clusters: readonly StoredCluster[];

  private constructor(title: string, clusters: readonly StoredCluster[]) {
    this.title = title;
    this.#clusters = clusters;
  }

  /** Listings do not use the passphrase. */
  static async open(destination: BackupDestinationSpec, passphrase: string): Promise<DestinationReader> {
    const user = { nodeId: '', hostname: hostname(), nowMs: () => Date.now() };
    const listing = await openStorage(destination, { ...user, attempts: LIST_ATTEMPTS }).list('skep-');
    const access = { storage: openStorage(destination, user), key: new BackupKey(passphrase) };
    const clusters = [...Map.groupBy(listing.sort(), (file) => file.split('-')[1] ?? '')]
      .map(([clusterId, names]) => new StoredCluster({ ...access, clusterId }, names))
      .filter(({ names }) => names.length > 0);
    return new DestinationReader(formatBackupDestination(destination), clusters);
  }

  /** @throws SwarmError `not_found` if no cluster matches. */
  clusters({
    id,
    backup,
  }: {
    readonly id?: string | undefined;
    readonly backup?: string | undefined;
  }): [StoredCluster, ...StoredCluster[]] {
    if (this.#clusters.length === 0) {
      const remedy = this.title.startsWith('/') ? 'the path and its mount' : '--bucket and --prefix';
      throw new SwarmError('not_found', `no backups found in ${this.title}; check ${remedy}`);
    }
    const [first, ...others] = this.#clusters.filter(
      (each) => each.id === (id ?? each.id) && (backup === undefined || each.names.includes(backup)),
    );
    if (first === undefined) {
      const what = `${backup === undefined ? 'backups' : `backup ${backup}`}${id === undefined ? '' : ` of cluster ${id}`}`;
      throw new SwarmError(
        'not_found',
        `${this.title} has no ${what}; list its backups with "swarm backup browse"`,
      );
    }
    return [first, ...others];
  }
}
