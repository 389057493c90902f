import { isFromFuture } from '@skep/kernel';
import type { Node } from '@skep/model';

import type { Finding } from './finding.ts';
import { formatNodeNames } from './network.ts';

/** Certificates are valid from this long before they were issued. */
const BACKDATE_MS = 3_600_000;

/** Reports nodes whose certificate is not yet valid. Such a node cannot connect, although the network works. */
export function checkNodeCertificates(nodes: readonly Node[], nowMs: number): Finding[] {
  const early = nodes.filter(({ certificate }) =>
    isFromFuture(certificate?.issuedAtMs ?? 0, nowMs + BACKDATE_MS),
  );
  const text = `nodes: the certificate of ${formatNodeNames(early)} is not yet valid; check the clocks of this machine, the managers and these nodes`;
  return early.length === 0 ? [] : [{ isOk: false, text }];
}
