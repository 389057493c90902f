import type {
  AlertThresholds,
  AutoscaleStatus,
  BackupProblem,
  Deployment,
  FailoverSettings,
  NotificationKind,
  NotificationSeverity,
  SentAlert,
} from '@skep/model';
import type {
  CertificateFacts,
  ClientCertificateFacts,
  Reason,
  NodeFacts,
  SummarisedService,
} from '@skep/reasons';

import type { UsageMetric, UsageReading } from './usage-conditions.ts';

/** The object that an alert is about. */
export interface Subject {
  readonly kind: NotificationKind;
  readonly name: string;
  readonly stack?: string | undefined;
  /** Set for an alert about CPU or memory usage, autoscaling or a failover on hold. It selects the title. */
  readonly metric?: UsageMetric | 'autoscale' | 'failover' | undefined;
}

/** An alert condition that currently holds. */
export interface Condition extends Subject {
  /** Identifies the alert across evaluations and leaders. */
  readonly key: string;
  readonly severity: NotificationSeverity;
  readonly finding: Reason;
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

/** The latest disk usage that a node reported. */
interface DiskFacts {
  readonly diskBytes?: number | undefined;
  readonly diskFreeBytes?: number | undefined;
  readonly files?: number | undefined;
  readonly filesFree?: number | undefined;
}

export interface ClusterFacts {
  readonly nodes: readonly NodeFacts[];
  readonly services: readonly SummarisedService[];
  /** The deployments that have changed recently, or whose result is not final. */
  readonly deployments?: readonly Deployment[];
  readonly diskOf: (nodeId: string) => DiskFacts | undefined;
  readonly readings?: readonly UsageReading[];
  readonly thresholds?: AlertThresholds | undefined;
  readonly failover?: FailoverSettings;
  readonly autoscalers?: readonly AutoscaleStatus[];
  /** Returns the record of an alert that was sent. */
  readonly sentOf?: (key: string) => SentAlert | undefined;
  readonly caExpiryMs: number | undefined;
  /** The names of the nodes that a CA rotation is waiting for. */
  readonly caRotationPending?: readonly string[];
  /** The TLS certificates that domains use. */
  readonly domainCertificates: readonly (CertificateFacts & { readonly id: string })[];
  /** Undefined while the Docker API listener is disabled. */
  readonly dockerListener?:
    | { readonly caExpiryMs: number | undefined; readonly clients: readonly ClientCertificateFacts[] }
    | undefined;
  /** Undefined without a backup schedule. */
  readonly backup: readonly BackupProblem[] | undefined;
  /** The cluster was restored from a backup, and scheduled backups are paused. */
  readonly isRecovering: boolean;
  readonly copies?: readonly BoundCopy[];
  readonly incidents: readonly VolumeIncident[];
  readonly nowMs: number;
}

/** A recent event that put the data of a volume at risk. */
export interface VolumeIncident extends Omit<Subject, 'kind'> {
  /** Identifies the event on every manager. */
  readonly id: string;
  readonly severity: NotificationSeverity;
  readonly finding: Reason;
}

/** A copy that services are bound to. It has a condition while it holds their tasks, even if none is due to start. */
export interface BoundCopy {
  readonly key: string;
  readonly subject: Subject;
  readonly condition: Condition | undefined;
}
