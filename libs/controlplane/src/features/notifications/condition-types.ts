import type { ReportedFinding, UsageMetric } from '@skep/health';
import type { NotificationKind, NotificationSeverity } from '@skep/model';
import type { Reason } from '@skep/reasons';

/** The object that an alert is about. */
export interface Subject {
  readonly kind: NotificationKind;
  readonly name: string;
  readonly stack?: string | undefined;
  /** Selects the titles of grouped and resolved alerts. The default is those of the kind. */
  readonly metric?: UsageMetric | 'autoscale' | 'failover' | 'quorum' | 'finding' | undefined;
  /** The code that the title of a resolved `finding` shows. */
  readonly code?: string | undefined;
}

/** An alert condition that currently holds. */
export interface Condition extends Subject {
  /** Identifies the alert across evaluations and leaders. */
  readonly key: string;
  readonly severity: NotificationSeverity;
  readonly reason: Reason;
  /** Absent for a one-time event. */
  readonly finding?: ReportedFinding;
  /** A silenced alert waits for the end of its silence. A silenced one-time event is dropped. */
  readonly isSilenced?: boolean;
  /** How long the condition must hold before the alert fires. */
  readonly holdMs: number;
  /** Any evaluation at which the condition is clear or unknown restarts the hold time, so that short peaks do not add up. */
  readonly isContinuous?: boolean;
}

export interface Evaluation {
  readonly conditions: readonly Condition[];
  /** Keys of conditions that cannot be evaluated now. Their alerts neither fire nor resolve. */
  readonly indeterminate: ReadonlySet<string>;
  /** Returns the subject of a key, or undefined if it was removed. */
  readonly subjectOf: (key: string) => Subject | undefined;
}
