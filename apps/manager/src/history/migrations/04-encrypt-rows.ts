import { ENCRYPTED_PREFIX } from '../history-cipher.ts';
import { BY_LOG_POSITION, type DataMigration, type TablePass } from './migration.ts';

/** `text` is SQL for the value that shows whether a row is encrypted. It is NULL if the row has nothing sensitive. */
function encrypting(text: string): Pick<TablePass, 'filter' | 'needsPurge' | 'convert'> {
  return {
    filter: `left(${text}, ${String(ENCRYPTED_PREFIX.length)}) <> '${ENCRYPTED_PREFIX}'`,
    needsPurge: true,
    convert: (row, { cipher }) => cipher.encrypt(row),
  };
}

/** Encrypts the rows that 0.1.0 and 0.2.0 wrote, or that a later release wrote for them. Revisions come first. */
export const encryptRows: DataMigration = {
  name: 'encrypt-rows',
  passes: [
    {
      table: 'stack_revision',
      key: ['stack_id', 'revision'],
      columns: ['source', 'variables', 'message'],
      page: 20,
      ...encrypting('source'),
    },
    {
      table: 'service_revision',
      key: ['service_id', 'revision'],
      columns: ['spec', 'message'],
      page: 200,
      ...encrypting("coalesce(spec #>> '{labels,0}', '')"),
    },
    { table: 'audit_entry', key: BY_LOG_POSITION, columns: ['detail'], page: 2000, ...encrypting('detail') },
    {
      table: 'cluster_event',
      key: BY_LOG_POSITION,
      columns: ['message', 'attributes'],
      page: 2000,
      ...encrypting('message'),
    },
  ],
  // A record is encrypted when it is written. A backup that 0.2.0 took of an encrypted database holds ciphertext.
  convertRecord: (record, { cipher }) => cipher.decrypt(record),
};
