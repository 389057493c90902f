import { X509Certificate } from 'node:crypto';

import type { ClusterView } from '@skep/contract';
import type { ClusterSummary, DockerTlsInfo } from '@skep/docker-api';
import type { Node } from '@skep/model';

import { subjectOfCertificate } from '../convert/certificate-subject.ts';

/** Node lists need the same one or two roots for every node. */
const cache = new Map<string, DockerTlsInfo>();
const CACHED_MAX = 4;

function tlsInfoOf({ certificatePem }: ClusterView['ca']): DockerTlsInfo {
  if (cache.size > CACHED_MAX) {
    cache.clear();
  }
  const info = cache.get(certificatePem) ?? readTlsInfo(certificatePem);
  cache.set(certificatePem, info);
  return info;
}

/** The docker CLI shows a rotation's progress by comparing this with the `TLSInfo` of the cluster. */
export function nodeTlsInfoOf(node: Node, { ca, caRotation }: ClusterView): DockerTlsInfo {
  if (caRotation === undefined) {
    return tlsInfoOf(ca);
  }
  const { phase, stepId, from, to } = caRotation;
  const isDone = node.caRotation?.stepId === stepId && node.caRotation.error === undefined;
  const isRenewed = phase === 'retire' || (phase === 'issue' && isDone);
  const { certificatePem } = phase === 'retire' && isDone ? to : from;
  return { ...tlsInfoOf(isRenewed ? to : from), TrustRoot: certificatePem };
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
  const { ca, caRotation } = cluster;
  // As in Docker, the issuer is the new root from the start of a rotation.
  return { ...cluster, tls: { ...tlsInfoOf(caRotation?.to ?? ca), TrustRoot: ca.certificatePem } };
}
