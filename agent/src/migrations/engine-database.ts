import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { StateDb, type ObjectKind } from '../engine/state/state-db.ts';

/**
 * Replaces the engine's records of one kind in one durable transaction. `convert` gets the records by ID, and returns
 * those that have changed. It is not called if the node has no database.
 */
export async function convertRecords<T extends object>(
  dataRoot: string,
  kind: ObjectKind,
  convert: (records: [string, T][], db: Pick<StateDb, 'load'>) => [string, T][],
): Promise<void> {
  const path = join(dataRoot, 'engine', 'state.db');
  if (!existsSync(path)) {
    return;
  }
  const db = StateDb.open(path);
  try {
    const changed = convert([...db.load(kind)] as [string, T][], db);
    await Promise.all(changed.map(([id, record]) => db.put(kind, id, record)));
  } finally {
    db.close();
  }
}
