import { SwarmError, sha256Hex } from '@skep/kernel';
import { DOCKER_TLS_PORT, type ApiToken, type CertificateConfig, type DockerListener } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { requireCluster } from '../../core/commands/resolve.ts';
import { certificateConfigOf, patchCertificateConfig } from '../../features/certificates/config.ts';
import { assertListenPortNotReserved, assertNotPublished } from '../../features/networks/reserved-ports.ts';
import {
  assertTokenCapacity,
  createApiToken,
  removeExpiredTokens,
  tokensOwnedBy,
  type CreateApiTokenInput,
} from './access.ts';

type DockerCa = NonNullable<CertificateConfig['dockerCa']>;

/** Keeps the log entry of a CA rotation within its limit. The other certificates are invalid too, and are removed later. */
const REMOVALS_MAX = 150;

const digestOf = ({ certificatePem }: DockerCa): string =>
  sha256Hex(new TextEncoder().encode(certificatePem));

/** Returns the settings and the CA, or undefined if the listener is disabled. */
export function activeDockerListener(tx: ReadTx): (DockerListener & { readonly ca: DockerCa }) | undefined {
  const settings = tx.cluster()?.dockerListener;
  const ca = certificateConfigOf(tx).dockerCa;
  return settings?.isEnabled === true && ca !== undefined ? { ...settings, ca } : undefined;
}

/** @throws SwarmError `failed_precondition` if the listener is disabled. */
export function requireDockerListener(tx: ReadTx): DockerListener & { readonly ca: DockerCa } {
  const listener = activeDockerListener(tx);
  if (listener === undefined) {
    throw new SwarmError(
      'failed_precondition',
      'the Docker API listener is disabled; an administrator can enable it with "swarm docker enable"',
    );
  }
  return listener;
}

/** Changes the settings. `newCa` is stored only if the cluster has no CA for the Docker API yet. */
export function updateDockerListener(
  tx: WriteTx,
  changes: Partial<Omit<DockerListener, 'caSha256'>>,
  newCa: DockerCa,
): void {
  const { id, dockerListener = { isEnabled: false, port: DOCKER_TLS_PORT, hosts: [] } } = requireCluster(tx);
  const { isEnabled, port } = { ...dockerListener, ...changes };
  if (port !== dockerListener.port || (isEnabled && !dockerListener.isEnabled)) {
    assertListenPortNotReserved(tx, 'port', port);
    assertNotPublished(tx, 'port', [{ protocol: 'tcp', first: port, last: port }]);
  }
  const { dockerCa = newCa } = certificateConfigOf(tx);
  patchCertificateConfig(tx, { dockerCa });
  tx.patch('cluster', id, {
    dockerListener: { ...dockerListener, ...changes, caSha256: digestOf(dockerCa) },
  });
}

/** Replaces the CA, which revokes every client certificate. */
export function rotateDockerCa(tx: WriteTx, newCa: DockerCa): void {
  patchCertificateConfig(tx, { dockerCa: newCa });
  updateDockerListener(tx, {}, newCa);
  tx.list('apiToken')
    .filter(({ certificate }) => certificate !== undefined)
    .slice(0, REMOVALS_MAX)
    .forEach(({ id }) => tx.remove('apiToken', id));
}

/** Whether a token is a client certificate whose CA and parent token still exist. It may have expired. */
export function isCurrentCertificate(tx: ReadTx, { certificate }: ApiToken): boolean {
  return (
    certificate !== undefined &&
    certificate.caSha256 === tx.cluster()?.dockerListener?.caSha256 &&
    (certificate.parentTokenId === undefined || tx.get('apiToken', certificate.parentTokenId) !== undefined)
  );
}

/**
 * Stores an issued client certificate, and removes its owner's invalid ones.
 * @throws SwarmError `name_conflict`, `resource_exhausted`, or `version_conflict` if the CA was replaced after signing.
 */
export function addClientCertificate(
  tx: WriteTx,
  input: CreateApiTokenInput & { readonly certificate: NonNullable<ApiToken['certificate']> },
  env: ControlEnv,
): ApiToken {
  if (requireDockerListener(tx).caSha256 !== input.certificate.caSha256) {
    throw new SwarmError('version_conflict', 'the CA of the Docker API was just replaced; try again');
  }
  removeExpiredTokens(tx, input.ownerId, input.name);
  for (const token of tokensOwnedBy(tx, input.ownerId)) {
    if (
      token.certificate !== undefined &&
      (token.expiresAtMs <= tx.nowMs || !isCurrentCertificate(tx, token))
    ) {
      tx.remove('apiToken', token.id);
    } else if (token.name.toLowerCase() === input.name.toLowerCase()) {
      const kind = token.certificate === undefined ? 'an API token' : 'a client certificate';
      throw new SwarmError(
        'name_conflict',
        `${kind} named "${input.name}" already exists; choose another name, or revoke it first`,
      );
    }
  }
  assertTokenCapacity(tx, input.ownerId);
  return createApiToken(tx, input, env);
}
