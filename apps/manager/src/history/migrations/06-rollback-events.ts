import { isRecord } from '@skep/kernel';

import { BY_LOG_POSITION, type DataMigration } from './migration.ts';

const isRollback = (action: unknown, message: unknown): boolean =>
  String(action).startsWith('rollout.') &&
  /(?:^|: )rollback (?:completed|paused|resumed)/.test(String(message));

/** Adds the attribute `rollback` to the events of 0.1.0 and 0.2.0, where only the message named a rollback. */
export const rollbackEvents: DataMigration = {
  name: 'rollback-events',
  passes: [
    {
      table: 'cluster_event',
      key: BY_LOG_POSITION,
      columns: ['action', 'message', 'attributes'],
      filter: "action LIKE 'rollout.%'",
      page: 500,
      needsPurge: false,
      convert(row, { cipher }) {
        const plain = cipher.decrypt(row, { isStrict: true });
        const attributes = isRecord(plain['attributes']) ? plain['attributes'] : {};
        return attributes['rollback'] === undefined && isRollback(plain['action'], plain['message'])
          ? cipher.encrypt({ ...plain, attributes: { ...attributes, rollback: 'true' } })
          : undefined;
      },
    },
  ],
  convertRecord: (record) =>
    record.type === 'event' && isRollback(record.action, record.message)
      ? { ...record, attributes: { ...record.attributes, rollback: 'true' } }
      : record,
};
