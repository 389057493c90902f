import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import type { BodyOf, DockerCertificateView } from '@skep/contract';
import { probeTls } from '@skep/io/tls-probe';
import { SwarmError, formatHostPort, hostOf } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';

/** The names that `DOCKER_CERT_PATH` requires. */
export const CERTIFICATE_FILES = ['ca.pem', 'cert.pem', 'key.pem'] as const;

export type IssueRequest = Omit<BodyOf<'createDockerCertificate'>, 'publicKeyPem'>;

/** Generates a key, has it certified, and writes the files. The key never leaves this machine. */
export async function issueInto(
  { client }: Connection,
  directory: string,
  request: IssueRequest,
): Promise<DockerCertificateView> {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const publicKeyPem = publicKey.export({ type: 'spki', format: 'pem' }).toString();
  const issued = await client.call('createDockerCertificate', { body: { ...request, publicKeyPem } });
  const contents = {
    'ca.pem': issued.caPem,
    'cert.pem': issued.certificatePem,
    'key.pem': privateKey.export({ type: 'pkcs8', format: 'pem' }),
  };
  for (const name of CERTIFICATE_FILES) {
    // An existing file would keep its mode.
    rmSync(join(directory, name), { force: true });
    writeFileSync(join(directory, name), contents[name], {
      mode: name === 'key.pem' ? 0o600 : 0o644,
      flag: 'wx',
    });
  }
  return issued.item;
}

/**
 * Returns the `tcp://` address of a listener that this machine can reach and verify. It prefers the manager of the connection.
 * @throws SwarmError `failed_precondition` if the listener is disabled, `unavailable` if none can be reached.
 */
export async function findListener(
  { client, target }: Connection,
  server: string | undefined,
): Promise<string> {
  const { caPem, port, hosts, endpoints } = await client.call('getDockerListener');
  if (caPem === undefined) {
    throw new SwarmError(
      'failed_precondition',
      'the Docker API listener is disabled; an administrator can enable it with "swarm docker enable"',
    );
  }
  const connected = target.kind === 'tls' ? [hostOf(new URL(target.url).host)] : [];
  const candidates =
    server === undefined ? [...connected, ...hosts, ...endpoints.map(({ host }) => host)] : [server];
  const problems: string[] = [];
  for (const host of new Set(candidates)) {
    const problem = await probeTls(host, port, caPem);
    if (problem === undefined) {
      return `tcp://${formatHostPort(host, port)}`;
    }
    problems.push(problem);
  }
  throw new SwarmError(
    'unavailable',
    `${problems.join('\n')}\nOpen port ${String(port)} in the firewall. If the name does not match the certificate, add it with "swarm docker enable --san NAME".`,
  );
}
