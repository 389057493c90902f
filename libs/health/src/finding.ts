import { SubjectKind, type FindingSeverity, type SentAlert, type Subject } from '@skep/model';
import type { Reason } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

/** Something that is wrong with a subject, or that could not be checked. */
export interface Finding {
  readonly subject: Subject;
  readonly severity: FindingSeverity;
  /** The code, evidence and start time. The code selects the message and the remedy. */
  readonly reason: Reason;
  /** Other objects that show the finding, such as the service of a domain. */
  readonly affects?: readonly Subject[] | undefined;
  /** The task whose status and logs show the cause. */
  readonly taskId?: string | undefined;
  /** Identifies the finding and its alert across evaluations and leaders. The default is `KIND:ID:CODE`. */
  readonly key?: string | undefined;
  /** A warning or an error raises an alert. `false` is for one that another notification already reports. */
  readonly alert?: AlertPolicy | false | undefined;
}

export interface AlertPolicy {
  /** How long the finding must last before the alert fires. */
  readonly holdMs: number;
  /** The finding is shown only after the hold time, which any interruption restarts. Short peaks do not add up. */
  readonly isContinuous?: boolean;
}

export function keyOf({ key, subject, reason }: Finding): string {
  return key ?? `${subject.kind}:${subject.id}:${reason.code}`;
}

/** Returns the parts of a default key, or undefined for any other key. */
export function parseKey(key: string): { kind: SubjectKind; id: string; code: string } | undefined {
  const [, prefix, id = '', code = ''] = /^(\w+):(.*):(\w+\.[\w.-]+)$/s.exec(key) ?? [];
  const kind = SubjectKind.options.find((each) => each === prefix);
  return kind && { kind, id, code };
}

/** Returns the record of an alert that was sent and is not resolved. */
export function openAlert(tx: ReadTx, key: string): SentAlert | undefined {
  const sent = tx.cluster()?.notified?.things[key];
  return sent?.overMs === undefined ? sent : undefined;
}

/** Returns the keys of all alerts that were sent and are not resolved. */
export function openAlertKeys(tx: ReadTx): string[] {
  return Object.keys(tx.cluster()?.notified?.things ?? {}).filter((key) => openAlert(tx, key) !== undefined);
}
