import type { StoredText } from '@skep/compose';
import { isDeepEqual, isSwarmError } from '@skep/kernel';
import { UNCHANGED } from '@skep/model/unchanged';

import { ENCRYPTED_PREFIX } from '../history-cipher.ts';
import type { DataMigration, MigrationContext, Row } from './migration.ts';

/** Removes the values of secrets from the Compose files and variables that 0.1.0 stored. */
export const redactSecrets: DataMigration = {
  name: 'redact-secrets',
  passes: [
    {
      table: 'stack_revision',
      key: ['stack_id', 'revision'],
      columns: ['source', 'variables', 'message'],
      filter: `source LIKE '%secrets%' OR variables <> '{}'::jsonb OR source LIKE '${ENCRYPTED_PREFIX}%'`,
      page: 20,
      needsPurge: true,
      convert: redactRow,
    },
  ],
  async convertRecord(record, context) {
    if (record.type !== 'stackRevision' || record.source === '') {
      return record;
    }
    // A record of a backup can be encrypted; see `encryptRows`.
    const plain = context.cipher.decrypt(record);
    const { source, variables } = await redact({ ...plain, variables: plain.variables ?? {} }, context);
    return { ...plain, source, ...(plain.variables && { variables }) };
  },
};

async function redactRow(row: Row, context: MigrationContext): Promise<Row | undefined> {
  const plain = context.cipher.decrypt(row);
  const before = { source: plain['source'], variables: plain['variables'] ?? {} } as StoredText;
  const after = await redact(before, context);
  // An encrypted file has almost always been redacted before, so a failure to parse it must not discard it.
  const isEncrypted = before.source !== row['source'];
  const isNeeded = isEncrypted ? placeholdersIn(after) > placeholdersIn(before) : !isDeepEqual(after, before);
  return isNeeded ? context.cipher.encrypt({ ...plain, ...after }) : undefined;
}

function placeholdersIn(text: StoredText): number {
  return JSON.stringify(text).split(UNCHANGED).length - 1;
}

async function redact({ source, variables }: StoredText, { compose }: MigrationContext): Promise<StoredText> {
  try {
    return await compose.clean(source, variables);
  } catch (error: unknown) {
    if (isSwarmError(error, 'too_large')) {
      return { source: '# this Compose file was too large to parse and was not stored\n', variables: {} };
    }
    throw error;
  }
}
