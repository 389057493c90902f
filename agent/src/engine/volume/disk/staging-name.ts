/** Starts the name of the temporary directory in which a data directory is staged. */
export const STAGING_PREFIX = '.skep-transfer-';

export const isStagingName = (name: string): boolean =>
  name.startsWith(STAGING_PREFIX) && /^[0-9a-f]{16}$/.test(name.slice(STAGING_PREFIX.length));
