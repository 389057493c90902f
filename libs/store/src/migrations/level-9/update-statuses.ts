import type { Service } from '@skep/model';

import type { MigrationStep } from '../migration.ts';

/** Up to 0.2.0, only the message of an update status named who paused it, and how many slots failed. */
export const updateStatuses: MigrationStep = {
  convert: {
    service(service) {
      const { updateStatus } = service;
      const fields = updateStatus && missingFieldsOf(updateStatus);
      return updateStatus === undefined || fields === undefined
        ? service
        : { ...service, updateStatus: { ...updateStatus, ...fields } };
    },
  },
};

type UpdateStatus = NonNullable<Service['updateStatus']>;

function missingFieldsOf(status: UpdateStatus): Pick<UpdateStatus, 'pausedBy' | 'failedSlots'> | undefined {
  const pausedBy = /^(?:update|rollback) paused by (.+)$/.exec(status.message)?.[1];
  if (pausedBy !== undefined && status.pausedBy === undefined) {
    return { pausedBy };
  }
  const failedSlots = Number(/ failed in (\d+) of \d+ places$/.exec(status.message)?.[1] ?? 0);
  return failedSlots > 0 && status.failedSlots === undefined ? { failedSlots } : undefined;
}
