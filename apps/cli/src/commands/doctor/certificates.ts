import { certificateProblem, explainReason, type CertificateFacts, type Reader } from '@skep/reasons';

import { failedCheck } from './conditions.ts';
import type { Finding } from './finding.ts';

/** One result per certificate with a problem. A cluster without domains has no results. */
export function checkCertificates(certificates: readonly CertificateFacts[], reader: Reader): Finding[] {
  const findings = certificates.flatMap((certificate): Finding[] => {
    const problem = certificateProblem(certificate);
    if (problem === undefined) {
      return [];
    }
    return certificate.state === 'pending'
      ? [{ isOk: true, isHint: true, text: `certificates: ${explainReason(problem, reader).headline}` }]
      : [failedCheck('certificates', problem, reader)];
  });
  return findings.length > 0 || certificates.length === 0
    ? findings
    : [{ isOk: true, text: `certificates: all ${String(certificates.length)} valid` }];
}
