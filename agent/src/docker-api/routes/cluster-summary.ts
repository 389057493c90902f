import { X509Certificate } from 'node:crypto';

import type { ClusterView } from '@skep/contract';
import type { ClusterSummary, DockerTlsInfo } from '@skep/docker-api';

import { subjectOfCertificate } from '../convert/certificate-subject.ts';

let cached: { readonly pem: string; readonly info: DockerTlsInfo } | undefined;

/** Returns the `TLSInfo` of the cluster CA. The last result is cached, because node lists need it for every node. */
export function tlsInfoOf(certificatePem: string): DockerTlsInfo {
  if (cached?.pem !== certificatePem) {
    cached = { pem: certificatePem, info: readTlsInfo(certificatePem) };
  }
  return cached.info;
}

function readTlsInfo(certificatePem: string): DockerTlsInfo {
  try {
    const certificate = new X509Certificate(certificatePem);
    const subject = subjectOfCertificate(certificate.raw);
    const key = certificate.publicKey.export({ type: 'spki', format: 'der' });
    return {
      TrustRoot: certificatePem,
      CertIssuerSubject: Buffer.from(subject).toString('base64'),
      CertIssuerPublicKey: key.toString('base64'),
    };
  } catch {
    // Return only the PEM of a certificate that cannot be parsed. Nothing depends on the other two fields.
    return { TrustRoot: certificatePem };
  }
}

export function clusterSummaryOf(cluster: ClusterView): ClusterSummary {
  return { ...cluster, tls: tlsInfoOf(cluster.ca.certificatePem) };
}
