import type { FindingView } from '@skep/contract';
import type { ReportedFinding } from '@skep/health';
import { defined } from '@skep/kernel';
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
