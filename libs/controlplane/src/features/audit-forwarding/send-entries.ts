import type { AuditView } from '@skep/contract';
import type { AuditDestination, Cluster } from '@skep/model';

import { decryptCredentials } from '../../cluster/credentials/channel-credentials.ts';
import { DEFAULT_EGRESS } from '../notifications/senders/egress-policy.ts';
import { callUrl, signatureOf } from '../notifications/senders/send-webhook.ts';
import { sendSyslog, syslogMessage } from './syslog.ts';

const OPTIONS = { egress: DEFAULT_EGRESS, timeoutMs: 10_000 };

/** Makes one delivery attempt. @throws SwarmError with a message for the user, which never contains the URL. */
export async function sendAuditEntries(
  destination: AuditDestination,
  entries: readonly AuditView[],
  { cluster, hostname }: { readonly cluster: Cluster; readonly hostname: string },
): Promise<void> {
  const items = entries.map((entry) => ({ clusterId: cluster.id, ...entry }));
  const { protocol, host, caPem, encryptedCredentials = '' } = destination;
  if (protocol !== 'webhook') {
    await sendSyslog(
      destination,
      items.map((item) => syslogMessage(item, hostname)),
      OPTIONS,
    );
    return;
  }
  const { url = '', signWith = '' } = decryptCredentials(cluster, encryptedCredentials);
  const body = JSON.stringify({ items });
  const headers = {
    'content-type': 'application/json',
    'content-length': String(Buffer.byteLength(body)),
    'x-skep-signature-256': signatureOf(body, signWith),
  };
  await callUrl({ url, host, ca: caPem, method: 'POST', headers, body }, OPTIONS);
}
