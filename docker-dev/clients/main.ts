import { isFirstTier } from '@skep/kernel/testing';

import { provideClients } from './debian-clients.ts';

/** Fetches the Docker clients once, before the tests that use them start in parallel. */
const missing = provideClients(isFirstTier() ? 'current' : 'all');
if (missing.length > 0) {
  console.error(`These Docker clients could not be fetched from the Debian mirror: ${missing.join(', ')}.`);
  console.error('Check that "apt-get update" works and that debian-archive-keyring is installed.');
  process.exitCode = 1;
}
