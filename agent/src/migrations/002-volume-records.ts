import { hash } from 'node:crypto';

import { convertRecords } from './engine-database.ts';

/** The fields of the records that this step uses. */
interface Volume {
  readonly createdAtMs: number;
  readonly copyId?: string;
  readonly origin?: string;
}

interface Container {
  readonly config: {
    readonly mounts?: readonly { type: string; source?: string; driverOptions?: object }[];
  };
}

/** Adds what the volume records of 0.1.0 and 0.2.0 lack: the copy ID, and the origin if a container shows it. */
export function migrateVolumeRecords(dataRoot: string): Promise<void> {
  return convertRecords<Volume>(dataRoot, 'volume', (records, db) => {
    const engineId = db.load('meta').get('engine-id');
    const declared = new Set(
      ([...db.load('container').values()] as Container[])
        .flatMap(({ config }) => config.mounts ?? [])
        .filter(({ type, driverOptions = {} }) => type === 'volume' && Object.keys(driverOptions).length > 0)
        .map(({ source }) => source),
    );
    const lacksOrigin = (name: string, { origin }: Volume): boolean =>
      origin === undefined && declared.has(name);
    return records
      .filter(([name, record]) => record.copyId === undefined || lacksOrigin(name, record))
      .map(([name, record]) => [
        name,
        {
          ...record,
          copyId: record.copyId ?? copyIdOf(engineId, name, record),
          ...(lacksOrigin(name, record) ? { origin: 'mount' } : {}),
        },
      ]);
  });
}

/**
 * Returns the ID that 0.3.0 and 0.4.0 derive at each start, and that the managers already know. The tasks of a global
 * service can create their volumes in the same millisecond, so it includes the engine ID.
 */
function copyIdOf(engineId: unknown, name: string, { createdAtMs }: Volume): string {
  return hash('sha256', JSON.stringify([engineId, name, createdAtMs])).slice(0, 32);
}
