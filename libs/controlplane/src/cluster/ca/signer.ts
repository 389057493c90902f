import {
  issueNodeCertificate,
  type IssuedCertificate,
  type NodeCertificateRequest,
  type RootCa,
} from './authority.ts';
import type { ClientCertificate } from './external-ca.ts';

/**
 * Signs a node's CSR with the root's key, or has its external CA sign it.
 * @throws SwarmError `invalid_argument` for an invalid CSR, `failed_precondition` if no external CA issues a valid certificate.
 */
export async function signNodeCertificate(
  root: RootCa,
  request: NodeCertificateRequest,
  client: ClientCertificate | undefined,
): Promise<IssuedCertificate> {
  const { certificatePem, externalUrls } = root;
  if (externalUrls === undefined) {
    return issueNodeCertificate(root, request);
  }
  const { requestExternalCertificate } = await import('./external-ca.ts');
  return requestExternalCertificate({ rootPem: certificatePem, urls: externalUrls, client }, request);
}
