import { lookup } from 'node:dns/promises';

import { KeyedMutex } from '@skep/io/concurrency';
import { formatHostPort, parseHostPort, unwrap } from '@skep/kernel';
import type { ChallengeRecord, Rfc2136Server } from '@skep/model';

import type { CertificateNetwork } from '../certificate-ports.ts';
import { detailOf } from '../issuance-error.ts';
import { runDnsProgram } from './dns-program.ts';
import { resolverFor, zoneOf } from './dns-queries.ts';
import { updateApiRecord } from './lexicon.ts';

const TTL_SECONDS = 60;

/** A wildcard and its apex share a record name, and many APIs replace all values of a name at once. */
const recordLocks = new KeyedMutex();

/** Publishes or removes a TXT record through the configured provider. */
export const updateRecord: CertificateNetwork['updateRecord'] = (action, record, context) =>
  recordLocks.run(record.name, async () => {
    const { settings, signal } = context;
    const provider = settings.dnsProvider;
    if (provider === undefined) {
      throw new Error('no DNS provider is configured');
    }
    if (provider.type === 'api') {
      await updateApiRecord(provider, action, record, context);
    } else if (provider.type === 'hook') {
      await runDnsProgram(provider, [action, `${record.name}.`, record.value], { signal });
    } else {
      const input = await nsupdateScript(provider, action === 'present' ? 'add' : 'delete', record);
      // -v selects TCP. The key is part of the input, because other users can read arguments.
      await runDnsProgram(provider, ['-v'], { input, signal, secrets: [provider.secret] });
    }
  });

async function nsupdateScript(
  { server, keyName, algorithm, secret }: Rfc2136Server,
  operation: 'add' | 'delete',
  { name, value }: ChallengeRecord,
): Promise<string> {
  const { host, port = 53 } = unwrap(parseHostPort(server));
  const { address } = await lookup(host);
  const zone = await zoneOf(name, resolverFor([formatHostPort(address, port)])).catch((error: unknown) => {
    throw new Error(`${server} does not serve its zone (${detailOf(error)})`);
  });
  const ttl = operation === 'add' ? ` ${String(TTL_SECONDS)}` : '';
  return [
    `server ${address} ${String(port)}`,
    `key ${algorithm}:${keyName} ${secret}`,
    `zone ${zone}.`,
    `update ${operation} ${name}.${ttl} TXT "${value}"`,
    'send',
    '',
  ].join('\n');
}
