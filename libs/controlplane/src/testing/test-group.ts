import 'reflect-metadata';

import { createPrivateKey, randomBytes, webcrypto } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { Pkcs10CertificateRequestGenerator } from '@peculiar/x509';
import { reservePort, until } from '@skep/kernel/testing';
import { pino } from 'pino';

import { newObjectId } from '@skep/kernel';

import { createRootCa, issueNodeCertificate, type RootCa } from '../cluster/ca/authority.ts';
import { createRaftHandle } from '../consensus/driver/raft-client.ts';
import type { RaftHandle, RaftOrigin, RaftStartOptions } from '../consensus/driver/raft-handle.ts';
import type { TlsMaterial } from '../transport/tls-options.ts';

const DAY_MS = 86_400_000;

/** A CA that issues node certificates for one test. */
export class TestAuthority {
  readonly clusterId = newObjectId((count) => randomBytes(count));
  readonly #root: RootCa;

  private constructor(root: RootCa) {
    this.#root = root;
  }

  static async create(): Promise<TestAuthority> {
    return new TestAuthority(await createRootCa(Date.now()));
  }

  get caPem(): string {
    return this.#root.certificatePem;
  }

  issueExpired(nodeId: string, role: 'manager' | 'worker'): Promise<TlsMaterial> {
    return this.issue(nodeId, role, this.clusterId, Date.now() - 100 * DAY_MS);
  }

  async issue(
    nodeId: string,
    role: 'manager' | 'worker',
    clusterId = this.clusterId,
    nowMs = Date.now(),
  ): Promise<TlsMaterial> {
    const keys = await webcrypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, [
      'sign',
      'verify',
    ]);
    const csr = await Pkcs10CertificateRequestGenerator.create({
      name: 'CN=unused',
      keys,
      signingAlgorithm: { name: 'ECDSA', hash: 'SHA-256' },
    });
    const issued = await issueNodeCertificate(this.#root, {
      csrPem: csr.toString('pem'),
      nodeId,
      role,
      clusterId,
      nowMs,
      validMs: 90 * DAY_MS,
      hosts: ['127.0.0.1'],
    });
    const der = await webcrypto.subtle.exportKey('pkcs8', keys.privateKey);
    const key = createPrivateKey({ key: Buffer.from(der), format: 'der', type: 'pkcs8' });
    const keyPem = key.export({ format: 'pem', type: 'pkcs8' }).toString();
    return { caPem: this.caPem, certificatePem: issued.certificatePem, keyPem };
  }
}

/** A test member and the values that it has applied. */
export interface TestMember {
  readonly nodeId: string;
  readonly addr: string;
  readonly applied: string[];
  handle: RaftHandle;
  lastIndex: number;
  snapshotsTaken: number;
  snapshotsRestored: number;
}

/** An in-process Raft group that uses TLS on loopback. Each member has a separate directory. */
export class TestGroup {
  readonly authority: TestAuthority;
  readonly folder: string;
  readonly members = new Map<string, TestMember>();
  listenHost = '127.0.0.1';
  readonly #overrides: Partial<RaftStartOptions>;
  readonly #tls = new Map<string, TlsMaterial>();

  private constructor(authority: TestAuthority, overrides: Partial<RaftStartOptions>) {
    this.authority = authority;
    this.#overrides = overrides;
    this.folder = mkdtempSync(join(tmpdir(), 'skep-raft-test-'));
  }

  static async create(overrides: Partial<RaftStartOptions> = {}): Promise<TestGroup> {
    return new TestGroup(await TestAuthority.create(), { tickMs: 30, ...overrides });
  }

  async add(nodeId: string, origin: RaftOrigin, addr?: string): Promise<TestMember> {
    const member: TestMember = {
      nodeId,
      addr: addr ?? `127.0.0.1:${String(await reservePort())}`,
      applied: [],
      handle: createRaftHandle({ logger: pino({ level: process.env['RAFT_TEST_LOG'] ?? 'silent' }) }),
      lastIndex: 0,
      snapshotsTaken: 0,
      snapshotsRestored: 0,
    };
    this.members.set(nodeId, member);
    await this.#start(member, origin);
    return member;
  }

  async tlsOf(nodeId: string): Promise<TlsMaterial> {
    const tls = this.#tls.get(nodeId) ?? (await this.authority.issue(nodeId, 'manager'));
    this.#tls.set(nodeId, tls);
    return tls;
  }

  setTls(nodeId: string, tls: TlsMaterial): void {
    this.#tls.set(nodeId, tls);
  }

  async #start(member: TestMember, origin: RaftOrigin): Promise<void> {
    const { handle } = member;
    handle.onCommitted(({ entries, snapshot }) => {
      // The status must be available from the first entry on.
      handle.status();
      if (snapshot !== undefined) {
        member.applied.splice(0);
        member.applied.push(...(JSON.parse(Buffer.from(snapshot.data).toString()) as string[]));
        member.snapshotsRestored += 1;
        member.lastIndex = snapshot.logIndex;
      }
      for (const entry of entries) {
        if (entry.data.length > 0) {
          member.applied.push(Buffer.from(entry.data).toString());
        }
        member.lastIndex = entry.logIndex;
      }
      handle.applied(member.lastIndex);
    });
    handle.snapshotNeeded(() => {
      member.snapshotsTaken += 1;
      return Promise.resolve(Buffer.from(JSON.stringify(member.applied)));
    });
    const port = member.addr.split(':')[1] ?? '0';
    await handle.start({
      dataDir: join(this.folder, member.nodeId),
      nodeId: member.nodeId,
      clusterId: this.authority.clusterId,
      listen: { host: this.listenHost, port: Number(port) },
      advertiseAddr: member.addr,
      tls: await this.tlsOf(member.nodeId),
      origin,
      ...this.#overrides,
    });
  }

  /** Stops a member, keeping its folder. */
  async stop(nodeId: string): Promise<void> {
    await this.members.get(nodeId)?.handle.stop();
  }

  /** Starts a stopped member again, from its folder. */
  async restart(nodeId: string, addr?: string): Promise<TestMember> {
    const before = this.members.get(nodeId);
    return this.add(nodeId, { kind: 'restart' }, addr ?? before?.addr);
  }

  /** Starts a group of `count` voters and waits until all have caught up. */
  async grow(count: number): Promise<TestMember> {
    const first = await this.add('n1', { kind: 'bootstrap' });
    for (let i = 2; i <= count; i += 1) {
      await this.add(`n${String(i)}`, { kind: 'join', peers: [first.addr] });
    }
    await until('all members are voters', () => {
      const { members } = first.handle.status();
      return members.length === count && members.every((member) => member.role === 'voter');
    });
    // A single member is a voter before it has won its election.
    await this.leader();
    return first;
  }

  /** Waits for a leader with a quorum among the given members. */
  async leader(among: readonly string[] = [...this.members.keys()]): Promise<TestMember> {
    const find = (): TestMember | undefined =>
      among
        .map((nodeId) => this.members.get(nodeId))
        .find((member) => member?.handle.status().role === 'leader' && member.handle.status().hasQuorum);
    await until('a leader', () => find() !== undefined);
    return find() as TestMember;
  }

  /** Stops everything and removes all folders. */
  async close(): Promise<void> {
    await Promise.all([...this.members.values()].map((member) => member.handle.stop()));
    rmSync(this.folder, { recursive: true, force: true });
  }
}
