import type { FindingSeverity, Subject } from '@skep/model';
import type { Reason } from '@skep/reasons';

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
  /** Any interruption restarts the hold time, so that short peaks do not add up. */
  readonly isContinuous?: boolean;
}
