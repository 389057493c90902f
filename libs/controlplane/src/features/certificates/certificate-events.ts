import type { CertificateBundle } from '@skep/model';
import type { AttemptFailure } from '@skep/orchestrator';
import { certificateFailureReason, explainReason } from '@skep/reasons';

import { readerFor } from '../../cluster/audit/utc-reader.ts';
import type { EventDraft } from '../../consensus/state/state-access.ts';

interface Named {
  readonly id: string;
  readonly name: string;
}

export function issuedEvent({ id, name }: Named, { issuer }: CertificateBundle): EventDraft {
  return {
    action: 'certificate.issued',
    severity: 'info',
    target: { kind: 'certificate', id, name },
    message: `Certificate for ${name} issued by ${issuer}.`,
    attributes: { issuer },
  };
}

export function leftoverEvent({ id, name }: Named, record: string, detail: string): EventDraft {
  return {
    action: 'certificate.cleanup-failed',
    severity: 'warning',
    target: { kind: 'certificate', id, name },
    message: `Failed to remove the TXT record ${record}: ${detail}. Remove it at the DNS provider.`,
  };
}

export function failedEvent(
  { id, name }: Named,
  failure: Pick<AttemptFailure, 'params'> & { code: string },
): EventDraft {
  const { headline } = explainReason(certificateFailureReason(name, failure), readerFor('en'));
  return {
    action: 'certificate.failed',
    severity: 'warning',
    target: { kind: 'certificate', id, name },
    message: `Failed to obtain a certificate for ${name}. ${headline}`,
  };
}
