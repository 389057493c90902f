import { z } from 'zod';

import { ERROR_CODES, fromErrorRecord, toErrorRecord, type ErrorRecord, type SwarmError } from '@skep/kernel';

/** The wire schema of {@link ErrorRecord}. */
export const ErrorRecordSchema = z.strictObject({
  code: z.enum(ERROR_CODES),
  message: z.string(),
  temporary: z.boolean(),
  fields: z.array(z.strictObject({ path: z.string(), code: z.string(), message: z.string() })).optional(),
  details: z.record(z.string(), z.unknown()).optional(),
});

/** Converts any thrown value to its wire form. */
export function toWireError(error: unknown): z.infer<typeof ErrorRecordSchema> {
  const { fields, ...record } = toErrorRecord(error);
  return fields === undefined ? record : { ...record, fields: [...fields] };
}

export function fromWireError(record: z.infer<typeof ErrorRecordSchema>): SwarmError {
  return fromErrorRecord(record as ErrorRecord);
}
