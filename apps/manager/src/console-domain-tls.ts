import { createSecureContext, type SecureContext } from 'node:tls';

import type { ControlPlane } from '@skep/controlplane';
import { certificateChooser, proxySettingsOf, type CertificateBundle } from '@skep/model';

/**
 * Returns a function that selects the TLS context for a server name (SNI). It returns the certificate of the console's
 * domain for that name. For other names it returns undefined, and the server uses its node certificate.
 */
export function consoleDomainContexts(
  controlPlane: Pick<ControlPlane, 'view'>,
): (serverName: string) => SecureContext | undefined {
  const contexts = new WeakMap<CertificateBundle, SecureContext>();
  return (serverName) => {
    const bundle = controlPlane.view((tx) => {
      const { consoleDomain } = proxySettingsOf(tx.cluster());
      return serverName.toLowerCase() === consoleDomain
        ? certificateChooser(tx.list('certificate'), Date.now())(consoleDomain)?.bundle
        : undefined;
    });
    if (bundle === undefined) {
      return undefined;
    }
    const context =
      contexts.get(bundle) ?? createSecureContext({ cert: bundle.chainPem, key: bundle.keyPem });
    contexts.set(bundle, context);
    return context;
  };
}
