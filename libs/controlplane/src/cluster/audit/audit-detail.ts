import type { AuditDetailPart, AuditRecord } from '@skep/model';
import { describeDetail, type DetailCode } from '@skep/reasons';
import { LANGUAGES } from '@skep/reasons/languages';

import type { AuditDraft, EventDraft } from '../../consensus/state/state-access.ts';

const CHARS_MAX = 2000;
/** A deploy has one part for each object that it changes. */
const PARTS_MAX = 200;

/** The summary of a change: codes with parameters, or free text such as an error message. Never secret values. */
export type AuditDetail = string | readonly AuditDetailPart[];

/** The audit entry and events of a change. Functions receive the result of the update. */
export interface Change<T> {
  /** The kind and a verb, such as `service.update`. */
  readonly action: string;
  readonly target: AuditDraft['target'] | ((value: T) => AuditDraft['target']);
  /** A summary of the change for users. It never contains secret values. */
  readonly detail?: AuditDetail | ((value: T) => AuditDetail | undefined);
  readonly events?: (value: T) => readonly EventDraft[];
}

/** Returns a detail of one part. `what` and `more` are the parameters of its text in `@skep/reasons`. */
export function coded(code: DetailCode, what?: string, more?: string): AuditDetailPart[] {
  if (what === undefined) {
    return [{ code }];
  }
  return [{ code, params: { what: what.slice(0, CHARS_MAX), ...(more === undefined ? {} : { more }) } }];
}

/** Returns the parts of a detail, so that it can follow another one. */
export function partsOf(detail: AuditDetail | undefined): readonly AuditDetailPart[] {
  return typeof detail === 'string' ? coded('text', detail) : (detail ?? []);
}

/** Returns the fields of the audit record. `detail` is the English text, for clients that do not read codes. */
export function detailFields(detail: AuditDetail | undefined): Pick<AuditRecord, 'detail' | 'detailParts'> {
  if (detail === undefined) {
    return {};
  }
  if (typeof detail === 'string') {
    return { detail: detail.slice(0, CHARS_MAX) };
  }
  const detailParts = detail.slice(0, PARTS_MAX);
  return { detail: describeDetail({ detailParts }, LANGUAGES.en).slice(0, CHARS_MAX), detailParts };
}
