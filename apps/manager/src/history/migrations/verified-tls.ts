import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { streamFileDurably } from '@skep/controlplane';
import { readTextIfPresent } from '@skep/io/fs';
import type { Logger } from 'pino';

import { parseUrl } from '../postgres-url.ts';

/** Up to 0.2.0, these modes acted as `verify-full`. They now follow libpq. */
const WEAKENED_MODES = ['prefer', 'require', 'verify-ca'];

/**
 * Returns the URL to connect to. A manager that is upgraded directly from 0.1.0 or 0.2.0 keeps verifying the certificate
 * of its database, until the URL names another server or `sslmode`. Call it before the manager writes to `raftDir`.
 */
export async function keepVerifiedTls(
  url: string | undefined,
  raftDir: string,
  logger: Pick<Logger, 'warn'>,
): Promise<string | undefined> {
  const target = url === undefined ? undefined : weakenedTargetOf(url);
  if (url === undefined || target === undefined) {
    return url;
  }
  const record = join(raftDir, 'verified-database');
  // Every release since 0.3.0 creates `usage` when it starts.
  if (existsSync(join(raftDir, 'wal')) && !existsSync(join(raftDir, 'usage'))) {
    await streamFileDurably(record, [Buffer.from(target)]);
  }
  if (readTextIfPresent(record) !== target) {
    return url;
  }
  logger.warn(
    'the certificate of the history database is verified, as before the upgrade; set sslmode=verify-full in database-url to confirm this, or sslmode=no-verify to turn it off',
  );
  return `${url}&sslmode=verify-full`;
}

/** Returns the server and the mode of a URL that no longer requests a full verification. */
function weakenedTargetOf(url: string): string | undefined {
  try {
    const parameters = parseUrl(url);
    const isWeakened =
      WEAKENED_MODES.includes(parameters.get('sslmode') ?? '') && parameters.get('uselibpqcompat') !== 'true';
    return isWeakened ? ['host', 'port', 'sslmode'].map((name) => parameters.get(name)).join(' ') : undefined;
  } catch {
    // The database reports an invalid URL.
    return undefined;
  }
}
