import { certificateChooser, consoleRouteOf, proxySettingsOf, urlOf } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { apiUrl, type ManagerConfig } from './config.ts';

/** Returns the base of links that are given to others: the console's domain once it has a certificate, or this manager. */
export function publicUrl(tx: ReadTx, config: ManagerConfig): string {
  return consoleDomainUrl(tx) ?? apiUrl(config);
}

/** Returns the URL of the console's domain, once it has a certificate. */
export function consoleDomainUrl(tx: ReadTx): string | undefined {
  const settings = proxySettingsOf(tx.cluster());
  const route = consoleRouteOf(settings);
  const domain = route?.domains[0];
  return route !== undefined &&
    domain !== undefined &&
    certificateChooser(tx.list('certificate'))(domain.host) !== undefined
    ? urlOf(domain, route, settings)
    : undefined;
}
