import type { SsoSettings } from '@skep/model';
import type { ReadTx } from '@skep/store';

import type { ManagerConfig } from '../../core/config.ts';
import { publicUrl } from '../../core/public-url.ts';

/** The console page to which the provider redirects. */
export const CALLBACK_PATH = '/login/sso';

/**
 * Returns the origins that may receive an authorization code. The provider's own list is not enough, because it may
 * contain wildcards.
 */
export function consoleOriginsOf(tx: ReadTx, sso: SsoSettings, config: ManagerConfig): readonly string[] {
  if (sso.consoleUrls.length > 0) {
    return sso.consoleUrls;
  }
  const urls = [publicUrl(tx, config), ...tx.list('node').flatMap(({ manager }) => manager?.apiUrl ?? [])];
  return [...new Set(urls.flatMap((url) => URL.parse(url)?.origin ?? []))];
}
