import type { FindingView } from '@skep/contract';
import type { ReportedFinding } from '@skep/health';
import { defined } from '@skep/kernel';
import { isTimeZone } from '@skep/model';
import { evidenceOf, explainReason, type Reader, type Reason } from '@skep/reasons';

const AFFECTED_MAX = 200;

export function toFindingView(finding: ReportedFinding, reader: Reader): FindingView {
  const { key, check, subject, affects = [], severity, reason, sinceMs, taskId, silence } = finding;
  return defined({
    id: key,
    check,
    subject,
    affects: affects.slice(0, AFFECTED_MAX),
    severity,
    ...explainReason(reason, reader),
    sinceMs,
    evidence: withCauses(reason).map(evidenceOf),
    taskId,
    silence,
  });
}

function withCauses(reason: Reason | undefined): Reason[] {
  return reason === undefined ? [] : [reason, ...withCauses(reason.cause)];
}

/** Whether objects that its view does not name can have a problem. */
export function hidesProblems({ reason, severity, affects = [] }: ReportedFinding): boolean {
  const isUnchecked = reason.code === 'check.failed' || reason.code === 'cluster.notLeader';
  return isUnchecked || (severity !== 'info' && affects.length > AFFECTED_MAX);
}

export function inTimeZone(reader: Reader, timeZone: string): Reader {
  let format: Intl.DateTimeFormat | undefined;
  const time = (atMs: number): string => {
    if (format === undefined && !isTimeZone(timeZone)) {
      return reader.time(atMs);
    }
    // The Swedish format is that of ISO 8601.
    format ??= new Intl.DateTimeFormat('sv', { timeZone, dateStyle: 'short', timeStyle: 'short' });
    return format.format(atMs);
  };
  return { ...reader, time };
}
