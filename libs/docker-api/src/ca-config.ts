import { SwarmError, defined, isDeepEqual } from '@skep/kernel';
import { z } from 'zod';

/** Docker's `swarm.CAConfig`. */
export const DockerCaConfig = z.object({
  NodeCertExpiry: z.number().optional(),
  ExternalCAs: z
    .array(
      z.object({
        Protocol: z.string().optional(),
        URL: z.string().optional(),
        CACert: z.string().optional(),
      }),
    )
    .optional(),
  SigningCACert: z.string().optional(),
  SigningCAKey: z.string().optional(),
  ForceRotate: z.number().optional(),
});
type DockerCaConfig = z.infer<typeof DockerCaConfig>;
type ExternalCas = NonNullable<DockerCaConfig['ExternalCAs']>;

interface Root {
  readonly certificatePem: string;
  readonly externalUrls?: readonly string[] | undefined;
}

/** The roots of a cluster, as a manager reports them. */
export interface ClusterRoots {
  readonly ca: Root;
  readonly caRotation?: { readonly to: Root } | undefined;
  readonly caForceRotate?: number | undefined;
}

/** The body of the manager's `rotateCa`. Without any field, a new root is generated. */
export interface CaChange {
  certificatePem?: string;
  keyPem?: string;
  externalUrls?: string[];
}

/** Clients may change the line ends of PEM text. */
const isSamePem = (a: string, b: string): boolean => a.replace(/\s/g, '') === b.replace(/\s/g, '');

/** Returns the external CAs of the root that remains after any rotation. */
export function externalCasToDocker({ ca, caRotation }: ClusterRoots): ExternalCas | undefined {
  const { certificatePem, externalUrls } = caRotation?.to ?? ca;
  return externalUrls?.map((url) => ({ Protocol: 'cfssl', URL: url, CACert: certificatePem }));
}

function urlsOf(external: ExternalCas): string[] | undefined {
  const other = external.find(({ Protocol = '' }) => Protocol.toLowerCase() !== 'cfssl');
  if (other !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      `CAConfig.ExternalCAs: invalid protocol "${other.Protocol ?? ''}"; use cfssl`,
    );
  }
  return external.length === 0 ? undefined : external.map(({ URL = '' }) => URL);
}

/**
 * Returns the change of the root CA that a spec requests, or undefined for none. `cluster` is undefined at init.
 * @throws SwarmError `invalid_argument`.
 */
export function caChangeOf(config: DockerCaConfig = {}, cluster?: ClusterRoots): CaChange | undefined {
  const { SigningCACert: certificatePem, SigningCAKey: keyPem, ExternalCAs: external = [] } = config;
  if (certificatePem) {
    // A client repeats the external CAs of the previous root.
    const own = external.filter(({ CACert }) => !CACert || isSamePem(CACert, certificatePem));
    return defined({ certificatePem, keyPem: keyPem || undefined, externalUrls: urlsOf(own) });
  }
  if (keyPem) {
    throw new SwarmError(
      'invalid_argument',
      'if a signing CA key is provided, the signing CA cert must also be provided',
    );
  }
  const counter = cluster?.caForceRotate ?? 0;
  if (cluster !== undefined && (config.ForceRotate ?? counter) !== counter) {
    return {};
  }
  return external.length === 0 || isDeepEqual(external, cluster && externalCasToDocker(cluster))
    ? undefined
    : externalChange(external, cluster?.ca.certificatePem ?? '');
}

function externalChange(external: ExternalCas, currentPem: string): CaChange {
  const [certificatePem = '', ...others] = external.map(({ CACert }) => CACert || currentPem);
  if (certificatePem === '' || others.some((pem) => !isSamePem(pem, certificatePem))) {
    throw new SwarmError(
      'invalid_argument',
      'CAConfig.ExternalCAs: each external CA needs the same root certificate; add cacert=FILE to --external-ca, ' +
        'or run "docker swarm ca --rotate --ca-cert FILE --external-ca ..." on an existing swarm',
    );
  }
  return defined({ certificatePem, externalUrls: urlsOf(external) });
}
