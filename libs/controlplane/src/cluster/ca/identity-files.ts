import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import { isErrno, writeFileAtomically } from '@skep/io/fs';
import { SwarmError, errorMessage } from '@skep/kernel';
import { BootstrapIdentity, BootstrapSettings, NODE_FILE, RAFT_FILE } from '@skep/wire';
import type { z } from 'zod';

import type { TlsMaterial } from '../../transport/tls-options.ts';
import { readIdentity } from './authority.ts';

/** The IDs and TLS material of this node. */
export interface NodeIdentity {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly tls: TlsMaterial;
  readonly expiresAtMs: number;
}

async function readOptional(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if (isErrno(error, 'ENOENT')) {
      return undefined;
    }
    throw new SwarmError('failed_precondition', `cannot read ${path}: ${errorMessage(error)}`, {
      cause: error,
    });
  }
}

/** @throws SwarmError `failed_precondition` if the key is missing. */
export async function readNodeKey(nodeDir: string): Promise<string> {
  const key = await readOptional(join(nodeDir, NODE_FILE.key));
  if (key === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `${join(nodeDir, NODE_FILE.key)} is missing; start swarmd to create it`,
    );
  }
  return key;
}

/** Reads the identity in `<data root>/node`. Undefined if there is no certificate yet. */
export async function readNodeIdentity(nodeDir: string): Promise<NodeIdentity | undefined> {
  const certificatePem = await readOptional(join(nodeDir, NODE_FILE.certificate));
  const caPem = await readOptional(join(nodeDir, NODE_FILE.ca));
  if (certificatePem === undefined || caPem === undefined) {
    return undefined;
  }
  return toNodeIdentity({ certificatePem, caPem, keyPem: await readNodeKey(nodeDir) });
}

/** Appends the trusted roots to the chain, so that a joining node can compare the issuer's digest with the join token. */
export function toNodeIdentity(tls: TlsMaterial): NodeIdentity {
  const { nodeId, clusterId, expiresAtMs } = readIdentity(tls.certificatePem);
  const leaf = tls.certificatePem.split('-----END CERTIFICATE-----')[0] ?? '';
  const certificatePem = `${leaf}-----END CERTIFICATE-----\n${tls.caPem}`;
  return { nodeId, clusterId, expiresAtMs, tls: { ...tls, certificatePem } };
}

async function readJson<S extends z.ZodType>(path: string, schema: S): Promise<z.infer<S> | undefined> {
  const text = await readOptional(path);
  if (text === undefined) {
    return undefined;
  }
  try {
    return schema.parse(JSON.parse(text));
  } catch (error) {
    throw new SwarmError('data_loss', `${path} is corrupt: ${errorMessage(error)}`, { cause: error });
  }
}

export async function readBootstrapSettings(nodeDir: string): Promise<BootstrapSettings> {
  return (
    (await readJson(join(nodeDir, NODE_FILE.bootstrap), BootstrapSettings)) ?? { clusterName: 'default' }
  );
}

const identityPath = (raftDir: string): string => join(raftDir, RAFT_FILE.identity);

export async function readBootstrapIdentity(raftDir: string): Promise<BootstrapIdentity | undefined> {
  return readJson(identityPath(raftDir), BootstrapIdentity);
}

export async function writeBootstrapIdentity(raftDir: string, identity: BootstrapIdentity): Promise<void> {
  const path = identityPath(raftDir);
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeFileAtomically(path, JSON.stringify(identity));
}
