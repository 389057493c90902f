import type { QuotaUsage, QuotaViolation } from '@skep/model';
import type { WriteTx } from '@skep/store';

import type { ImageFacts } from './spec-rules.ts';

/** What the validation of a deploy in several entries has found, for the admission of each entry. */
export interface BatchAllowance {
  /** The project's usage before the first entry. */
  readonly baseline: QuotaUsage;
  /** The usage that each service has after the last entry, if that is less than before. */
  readonly shrinking: ReadonlyMap<string, QuotaUsage>;
}

/** What the commands of a transaction report to its admission. */
export interface AdmissionNotes {
  /** The transaction rolls back a release that is not good, or continues a restore. Its usage was reserved. */
  isExempt?: boolean;
  /** An error explains why the quota applies to this rollback. */
  isRollback?: boolean;
  /** The IDs of the stopped services that later entries of the same request start. */
  starting?: ReadonlySet<string>;
  allowance?: BatchAllowance | undefined;
  readonly images: Map<string, ImageFacts>;
  /** The images that the project of a service may not read, by the name of the service. */
  readonly deniedImages: Map<string, QuotaViolation[]>;
}

const KEY = Symbol('admission');

export function admissionNotes({ scratch }: WriteTx): AdmissionNotes {
  const notes = (scratch.get(KEY) as AdmissionNotes | undefined) ?? {
    images: new Map(),
    deniedImages: new Map(),
  };
  scratch.set(KEY, notes);
  return notes;
}
