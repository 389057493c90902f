export { ATTEMPTS_MAX, CertificateController } from './certificate-controller.ts';
export type {
  AcmeAccount,
  CertificateCrypto,
  CertificateNetwork,
  CertificatePorts,
  OrderState,
} from './certificate-ports.ts';
export { IssuanceError } from './issuance-error.ts';
export { certificateNetwork } from './network/certificate-network.ts';
export { dnsProgramOf } from './network/dns-program.ts';
export { certificateCrypto } from './x509/certificate-crypto.ts';
export { lacksIntermediates, readBundle, readCertificates } from '../../cluster/ca/read-bundle.ts';
export { createDockerCa, issueDockerClient, issueDockerServer } from './x509/docker-ca.ts';
