import 'reflect-metadata';

import { createPrivateKey, webcrypto } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { Pkcs10CertificateRequestGenerator } from '@peculiar/x509';
import { pino } from 'pino';
import { WebSocket } from 'ws';
import { z } from 'zod';

import { reservePort, until } from '@skep/kernel/testing';
import { SESSION_LEVEL } from '@skep/model';
import { encodeFrame, decodeFrame, ErrorRecordSchema, RPC_TABLE, type RpcRequest } from '@skep/wire';

import type { ControlPlane } from '../manager/api/control-plane-api.ts';
import type { ControlPlaneOptions } from '../manager/api/control-plane-options.ts';
import { createControlPlane } from '../manager/control-plane.ts';
import type { TlsMaterial } from '../transport/tls-options.ts';

export const silentLog = pino({ level: process.env['SKEP_TEST_LOG'] ?? 'silent' });

export async function newNodeKey(): Promise<{ readonly keyPem: string; readonly csrPem: string }> {
  const keys = await webcrypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, [
    'sign',
    'verify',
  ]);
  const csr = await Pkcs10CertificateRequestGenerator.create({
    name: 'CN=node',
    keys,
    signingAlgorithm: { name: 'ECDSA', hash: 'SHA-256' },
  });
  const der = await webcrypto.subtle.exportKey('pkcs8', keys.privateKey);
  const key = createPrivateKey({ key: Buffer.from(der), format: 'der', type: 'pkcs8' });
  return { keyPem: key.export({ format: 'pem', type: 'pkcs8' }).toString(), csrPem: csr.toString('pem') };
}

const CertificateReply = RPC_TABLE.join.response.or(
  z.strictObject({ t: z.literal('refused'), error: ErrorRecordSchema }),
);

/** Requests a certificate on `/ca/join` (no client certificate) or `/ca/renew`. */
export async function requestCertificate(
  addr: string,
  request: RpcRequest<'join'>,
  tls?: TlsMaterial,
): Promise<z.infer<typeof CertificateReply>> {
  const path = tls === undefined ? '/ca/join' : '/ca/renew';
  const socket = new WebSocket(`wss://${addr}${path}?level=${String(SESSION_LEVEL)}`, {
    rejectUnauthorized: false,
    minVersion: 'TLSv1.3',
    ...(tls === undefined ? {} : { cert: tls.certificatePem, key: tls.keyPem }),
  });
  return new Promise((resolve, reject) => {
    socket.on('error', reject);
    socket.on('close', () => {
      reject(new Error('connection closed without an answer'));
    });
    socket.on('message', (data: Buffer) => {
      resolve(decodeFrame(CertificateReply, data));
      socket.close();
    });
    socket.on('open', () => {
      socket.send(encodeFrame({ t: 'certificateRequest', ...request }));
    });
  });
}

export interface JoinedNode {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly tls: TlsMaterial;
}

/** Runs managers on loopback ports, each with a separate directory. */
export class TestCluster {
  readonly root = mkdtempSync(join(tmpdir(), 'skep-cp-'));
  readonly managers = new Map<string, ControlPlane>();
  readonly #hosts = new Map<string, { readonly dir: string; readonly addr: string; readonly port: number }>();
  readonly #extra: Partial<ControlPlaneOptions>;
  #count = 0;

  constructor(extra: Partial<ControlPlaneOptions> = {}) {
    this.#extra = extra;
  }

  addr(nodeId: string): string {
    return this.#host(nodeId).addr;
  }

  async bootstrap(): Promise<ControlPlane> {
    const host = await this.#newHost();
    const { keyPem } = await newNodeKey();
    writeFileSync(join(host.dir, 'node', 'node.key'), keyPem);
    const manager = await this.#create(host, {
      origin: { kind: 'bootstrap' },
      bootstrap: { clusterName: 'test' },
    });
    return this.#run(manager, host);
  }

  async joinNode(token: string, via: string): Promise<JoinedNode & { readonly keyPem: string }> {
    const { keyPem, csrPem } = await newNodeKey();
    const response = await requestCertificate(via, { token, csrPem, hostname: 'host' });
    const leaderAddr = response.t === 'refused' ? response.error.details?.['leaderAddr'] : undefined;
    if (typeof leaderAddr === 'string' && leaderAddr !== via) {
      return this.joinNode(token, leaderAddr);
    }
    if (response.t !== 'certificate') {
      throw new Error(response.error.message);
    }
    const { nodeId, clusterId, certificatePem, caPem } = response;
    return { nodeId, clusterId, keyPem, tls: { certificatePem, caPem, keyPem } };
  }

  /** Joins and starts another manager. */
  async join(token: string, via: string): Promise<ControlPlane> {
    const node = await this.joinNode(token, via);
    const host = await this.#newHost();
    writeFileSync(join(host.dir, 'node', 'node.key'), node.tls.keyPem);
    writeFileSync(join(host.dir, 'node', 'node.crt'), node.tls.certificatePem);
    writeFileSync(join(host.dir, 'node', 'ca.crt'), node.tls.caPem);
    const manager = await this.#create(host, { origin: { kind: 'join', peers: [via] } });
    return this.#run(manager, host);
  }

  /** Returns the data directory of a manager. */
  folder(nodeId: string): string {
    return this.#host(nodeId).dir;
  }

  /** Reads the key and certificates in a manager's directory. */
  tlsIn(dir: string): TlsMaterial {
    const read = (name: string): string => readFileSync(join(dir, 'node', name), 'utf8');
    return { keyPem: read('node.key'), certificatePem: read('node.crt'), caPem: read('ca.crt') };
  }

  /** Tries to join with the identity in a directory, after deleting its Raft state. */
  async rejoin(dir: string, via: string): Promise<ControlPlane> {
    rmSync(join(dir, 'raft'), { recursive: true, force: true });
    const port = await reservePort();
    const manager = await this.#create(
      { dir, port, addr: `127.0.0.1:${String(port)}` },
      { origin: { kind: 'join', peers: [via] } },
    );
    try {
      await manager.start();
    } catch (error) {
      await manager.stop();
      throw error;
    }
    return manager;
  }

  /** Restarts a stopped manager from its stored state. */
  async restart(nodeId: string, options: Partial<ControlPlaneOptions> = {}): Promise<ControlPlane> {
    const host = this.#host(nodeId);
    const nodeDir = join(host.dir, 'node');
    if (!existsSync(join(nodeDir, 'node.crt'))) {
      // Adopts the first manager's certificate, as swarmd does.
      const issued = JSON.parse(readFileSync(join(host.dir, 'raft', 'identity.json'), 'utf8')) as TlsMaterial;
      writeFileSync(join(nodeDir, 'node.crt'), issued.certificatePem);
      writeFileSync(join(nodeDir, 'ca.crt'), issued.caPem);
    }
    return this.#run(await this.#create(host, { origin: { kind: 'restart' }, ...options }), host);
  }

  /** Starts a manager on a new host from the state of a backup. */
  async restore(backup: { readonly logIndex: number; readonly data: Uint8Array }): Promise<ControlPlane> {
    const host = await this.#newHost();
    const { keyPem } = await newNodeKey();
    writeFileSync(join(host.dir, 'node', 'node.key'), keyPem);
    const manager = await this.#create(host, {
      origin: { kind: 'restore', ...backup },
      bootstrap: { clusterName: 'unused' },
    });
    return this.#run(manager, host);
  }

  async stop(nodeId: string): Promise<void> {
    const manager = this.managers.get(nodeId);
    this.managers.delete(nodeId);
    await manager?.stop();
  }

  /** Waits for a leader that is ready. */
  async leader(): Promise<ControlPlane> {
    let found: ControlPlane | undefined;
    await until('a leader', () => {
      found = [...this.managers.values()].find((manager) => manager.status().isLeader);
      return found !== undefined;
    });
    if (found === undefined) {
      throw new Error('no leader');
    }
    return found;
  }

  async close(): Promise<void> {
    await Promise.all([...this.managers.values()].map((manager) => manager.stop()));
    rmSync(this.root, { recursive: true, force: true });
  }

  #host(nodeId: string): { readonly dir: string; readonly addr: string; readonly port: number } {
    const host = this.#hosts.get(nodeId);
    if (host === undefined) {
      throw new Error(`no manager ${nodeId}`);
    }
    return host;
  }

  async #newHost(): Promise<{ dir: string; addr: string; port: number }> {
    this.#count += 1;
    const dir = join(this.root, `m${String(this.#count)}`);
    mkdirSync(join(dir, 'node'), { recursive: true });
    const port = await reservePort();
    return { dir, port, addr: `127.0.0.1:${String(port)}` };
  }

  #create(
    host: { readonly dir: string; readonly addr: string; readonly port: number },
    options: Pick<ControlPlaneOptions, 'origin'> & Partial<ControlPlaneOptions>,
  ): Promise<ControlPlane> {
    return createControlPlane({
      nodeDir: join(host.dir, 'node'),
      raftDir: join(host.dir, 'raft'),
      listen: { host: '127.0.0.1', port: host.port },
      advertiseAddr: host.addr,
      log: silentLog,
      raftTickMs: 20,
      // These tests assign tasks manually.
      loops: () => ({ start: () => undefined, stop: () => undefined }),
      onFatal: (error) => {
        throw error;
      },
      ...this.#extra,
      ...options,
    });
  }

  async #run(
    manager: ControlPlane,
    host: { readonly dir: string; readonly addr: string; readonly port: number },
  ): Promise<ControlPlane> {
    this.#hosts.set(manager.nodeId, host);
    this.managers.set(manager.nodeId, manager);
    await manager.start();
    return manager;
  }
}
