import { isFromFuture } from '@skep/kernel';
import { CERTIFICATE_BACKDATE_MS, type Node } from '@skep/model';

import type { Finding } from './finding.ts';
import { formatNodeNames } from './network.ts';

/** Reports nodes whose certificate is not yet valid. Such a node cannot connect, although the network works. */
export function checkNodeCertificates(nodes: readonly Node[], nowMs: number): Finding[] {
  const early = nodes.filter(({ certificate }) =>
    isFromFuture(certificate?.issuedAtMs ?? 0, nowMs + CERTIFICATE_BACKDATE_MS),
  );
  const text = `nodes: the certificate of ${formatNodeNames(early)} is not yet valid; check the clocks of this machine, the managers and these nodes`;
  return early.length === 0 ? [] : [{ isOk: false, text }];
}
