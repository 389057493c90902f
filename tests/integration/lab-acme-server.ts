import { once } from 'node:events';

import { TestAcme } from '@skep/controlplane/testing';

/**
 * Runs a test CA and its DNS server in a namespace of the lab, until its input ends. Arguments: its address, a host name,
 * and the addresses of that name. It prints the cluster's settings and the CA's root as one line of JSON.
 */
const [address = '', host = '', ...addresses] = process.argv.slice(2);
const acme = await TestAcme.start({ address });
try {
  acme.setAddresses(host, addresses);
  process.stdout.write(`${JSON.stringify({ settings: acme.settings, rootPem: await acme.rootPem() })}\n`);
  await once(process.stdin.resume(), 'end');
} finally {
  await acme.stop();
}
