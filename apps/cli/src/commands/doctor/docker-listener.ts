import { X509Certificate } from 'node:crypto';

import { allPages } from '@skep/contract';
import { clientCertificateProblem, dockerCaProblem } from '@skep/reasons';

import type { Connection } from '../../connection/connection.ts';
import { ignoreMissingEndpoint } from '../../connection/errors.ts';
import { terminalReader } from '../../terminal/locale.ts';
import { failedCheck } from './conditions.ts';
import type { Finding } from './finding.ts';

/**
 * Reports expiring certificates of the Docker API, and listeners that fail a TLS handshake. These are hints: a
 * certificate may be unused, and a firewall may admit only clients.
 */
export async function checkDockerListener(
  { client }: Pick<Connection, 'client'>,
  nowMs: number,
): Promise<Finding[]> {
  const listener = await client.call('getDockerListener', {}).catch(ignoreMissingEndpoint);
  if (listener?.caPem === undefined) {
    return [];
  }
  const certificates = await allPages((query) => client.call('listDockerCertificates', { query }));
  const problems = [
    dockerCaProblem(new X509Certificate(listener.caPem).validToDate.getTime(), nowMs),
    ...certificates.map((certificate) => clientCertificateProblem(certificate, nowMs)),
  ];
  return [
    ...listener.endpoints.flatMap(({ node, error }) =>
      error === undefined ? [] : `Docker API: ${node}: ${error}`,
    ),
    ...problems.flatMap((problem) =>
      problem === undefined ? [] : failedCheck('Docker API', problem, terminalReader(nowMs)).text,
    ),
  ].map((text) => ({ isOk: true, isHint: true, text }));
}
