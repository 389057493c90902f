import { activeSilences, type Silence, type SilenceMatcher } from '@skep/model';
import type { Reason } from '@skep/reasons';

import type { Finding } from './finding.ts';

type Target = Pick<Finding, 'subject' | 'reason'>;

/** Returns the active silence of a finding. Of several, it returns the one that expires last. */
export function silenceOf(
  finding: Target,
  silences: readonly Silence[] | undefined,
  nowMs: number,
): Silence | undefined {
  return activeSilences(silences, nowMs)
    .filter(({ match }) => matches(match, finding))
    .sort((a, b) => b.expiresAtMs - a.expiresAtMs)[0];
}

/** It ignores `affects`: a silence of one service must not hide the failure of a node that others share. */
function matches({ kind, subject: ref, stack, code }: SilenceMatcher, { subject, reason }: Target): boolean {
  return (
    (kind === undefined || kind === subject.kind) &&
    (ref === undefined || ref === subject.id || ref === subject.name) &&
    (stack === undefined || stack === subject.stack) &&
    (code === undefined || hasCode(reason, code))
  );
}

function hasCode(reason: Reason | undefined, code: string): boolean {
  return reason !== undefined && (reason.code === code || hasCode(reason.cause, code));
}
