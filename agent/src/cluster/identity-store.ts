import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, chown, mkdir, open, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { Mutex } from '@skep/io/concurrency';
import { isDiskFull, isErrno, syncDirectory } from '@skep/io/fs';
import { WriteRetry } from '@skep/io/write-retry';
import { errorMessage, SwarmError, tryParseJson } from '@skep/kernel';
import { ManagerAddress, NODE_FILE, type BootstrapSettings } from '@skep/wire';
import { z } from 'zod';

/** `state.json`: this node's cluster membership. */
export const MembershipState = z.strictObject({
  v: z.literal(1),
  nodeId: z.string(),
  clusterId: z.string(),
  role: z.enum(['worker', 'manager']),
  /** The last known managers, used to open a session. */
  managers: z.array(ManagerAddress),
  advertiseAddr: z.string(),
  dataPathAddr: z.string().optional(),
  dataPathPort: z.int().default(4789),
  listenAddr: z.string(),
  /** Set if the default image port was not available at init or join. */
  imagePort: z.int().exactOptional(),
  availability: z.enum(['active', 'pause', 'drain']).optional(),
  /** The manager's startup mode, set until it can resume from its state on disk. */
  managerOrigin: z
    .union([
      z.strictObject({ kind: z.literal(['bootstrap', 'force', 'restore']) }),
      z.strictObject({ kind: z.literal('join'), addrs: z.array(z.string()) }),
    ])
    .optional(),
});
export type MembershipState = z.infer<typeof MembershipState>;

/** The node certificate, its key and the trusted roots, in PEM format. */
const TlsFiles = z.strictObject({ certificatePem: z.string(), keyPem: z.string(), caPem: z.string() });
export type NodeTls = Readonly<z.infer<typeof TlsFiles>>;

/** Journal that holds all files of a new identity while they are replaced one by one. */
const NEXT_TLS = 'next-tls.json';

async function readOptional(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if (isErrno(error, 'ENOENT')) {
      return undefined;
    }
    throw error;
  }
}

/** Returns the validity period of a certificate. */
export function certificateTimes(certificatePem: string): { readonly fromMs: number; readonly toMs: number } {
  const certificate = new X509Certificate(certificatePem);
  return { fromMs: certificate.validFromDate.getTime(), toMs: certificate.validToDate.getTime() };
}

/**
 * Stores this node's key, certificate, root CA and state in `<data root>/node`. Root owns the files, and the manager's
 * group can read them. Each file is replaced atomically. On a full disk, a new state or a renewed certificate is used
 * from memory and written later.
 */
export class IdentityStore {
  readonly #dir: string;
  readonly #gid: number;
  /** Serializes writes, so that the newest one wins. */
  readonly #writeLock = new Mutex();
  #lastState: MembershipState | undefined;
  #deferredState: string | undefined;
  #deferredTls: NodeTls | undefined;
  readonly #retry = new WriteRetry();

  constructor(dir: string, gid: number) {
    this.#dir = dir;
    this.#gid = gid;
  }

  /** The state that was last read or written. */
  get lastState(): MembershipState | undefined {
    return this.#lastState;
  }

  /** Returns undefined outside a swarm. @throws SwarmError `data_loss` if the file is corrupt. */
  async readState(): Promise<MembershipState | undefined> {
    const path = join(this.#dir, NODE_FILE.state);
    const text = this.#deferredState ?? (await readOptional(path));
    if (text === undefined) {
      return undefined;
    }
    try {
      this.#lastState = MembershipState.parse(JSON.parse(text));
      return this.#lastState;
    } catch (error) {
      throw new SwarmError('data_loss', `${path} is corrupt: ${errorMessage(error)}`, { cause: error });
    }
  }

  async writeState(state: MembershipState): Promise<void> {
    this.#lastState = state;
    const text = `${JSON.stringify(state, undefined, 2)}\n`;
    await this.#writeLock.run(async () => {
      const isWritten = await this.#tryUpdate(NODE_FILE.state, () => this.#replace(NODE_FILE.state, text));
      this.#deferredState = isWritten ? undefined : text;
    });
  }

  /** The content of `addresses.json`. Undefined if it is missing or damaged: it can be recreated from the host. */
  async readAddresses(): Promise<unknown> {
    const text = await readOptional(join(this.#dir, 'addresses.json'));
    return tryParseJson(text ?? '');
  }

  async writeAddresses(record: object): Promise<void> {
    await this.#write('addresses.json', `${JSON.stringify(record, undefined, 2)}\n`);
  }

  /** @throws SwarmError `failed_precondition` if a file is missing. */
  async readTls(): Promise<NodeTls> {
    if (this.#deferredTls !== undefined) {
      return this.#deferredTls;
    }
    const [certificatePem, keyPem, caPem] = await Promise.all(
      [NODE_FILE.certificate, NODE_FILE.key, NODE_FILE.ca].map((name) => readOptional(join(this.#dir, name))),
    );
    if (certificatePem === undefined || keyPem === undefined || caPem === undefined) {
      throw new SwarmError('failed_precondition', `${this.#dir} does not contain a complete node identity`);
    }
    return { certificatePem, keyPem, caPem };
  }

  /** Whether the identity is only in memory, because the disk is full. */
  get isTlsDeferred(): boolean {
    return this.#deferredTls !== undefined;
  }

  async writeKey(keyPem: string): Promise<void> {
    await this.#write(NODE_FILE.key, keyPem);
  }

  async readKey(): Promise<string | undefined> {
    return readOptional(join(this.#dir, NODE_FILE.key));
  }

  /**
   * Replaces all three files. After a crash, `finishTls` completes the write from the journal. The key is replaced
   * before the certificate: a manager that reads in between sees a mismatch and retries.
   */
  async writeTls(tls: NodeTls): Promise<void> {
    await this.#writeLock.run(async () => {
      const isWritten = await this.#tryUpdate(NODE_FILE.certificate, () => this.#replaceTls(tls));
      this.#deferredTls = isWritten ? undefined : tls;
    });
  }

  /** Stages all files before it renames one, so that a full disk leaves the old key with the old certificate. */
  async #replaceTls(tls: NodeTls): Promise<void> {
    const files = [
      [NODE_FILE.key, tls.keyPem],
      [NODE_FILE.ca, tls.caPem],
      [NODE_FILE.certificate, tls.certificatePem],
    ] as const;
    await this.#replace(NEXT_TLS, JSON.stringify(tls));
    for (const [name, content] of files) {
      await this.#stage(name, content);
    }
    for (const [name] of files) {
      await rename(join(this.#dir, `${name}.new`), join(this.#dir, name));
    }
    await syncDirectory(this.#dir);
    await rm(join(this.#dir, NEXT_TLS), { force: true });
  }

  /** Returns false, and schedules a retry, if the disk is full. The first version of a file must reach the disk. */
  async #tryUpdate(name: string, write: () => Promise<void>): Promise<boolean> {
    try {
      await write();
      return true;
    } catch (error) {
      if (!isDiskFull(error) || !existsSync(join(this.#dir, name))) {
        throw error;
      }
      this.#retry.schedule(() => this.#writeLock.run(() => this.#writeDeferred()));
      return false;
    }
  }

  async #writeDeferred(): Promise<void> {
    if (this.#deferredTls !== undefined) {
      await this.#replaceTls(this.#deferredTls);
      this.#deferredTls = undefined;
    }
    if (this.#deferredState !== undefined) {
      await this.#replace(NODE_FILE.state, this.#deferredState);
      this.#deferredState = undefined;
    }
  }

  /** Completes an identity write that a crash interrupted. */
  async finishTls(): Promise<void> {
    const next = await readOptional(join(this.#dir, NEXT_TLS));
    if (next !== undefined) {
      await this.writeTls(TlsFiles.parse(JSON.parse(next)));
    }
  }

  async writeBootstrap(settings: BootstrapSettings): Promise<void> {
    await this.#write(NODE_FILE.bootstrap, `${JSON.stringify(settings)}\n`);
  }

  /** Deletes the identity and the membership state. */
  async clear(): Promise<void> {
    this.#lastState = undefined;
    await this.#writeLock.run(async () => {
      this.#deferredState = undefined;
      this.#deferredTls = undefined;
      // A state without its certificate would block the next start.
      if (existsSync(this.#dir)) {
        await rm(join(this.#dir, NODE_FILE.state), { force: true });
        await syncDirectory(this.#dir);
      }
      await rm(this.#dir, { recursive: true, force: true });
    });
  }

  async #write(name: string, content: string): Promise<void> {
    await this.#writeLock.run(() => this.#replace(name, content));
  }

  async #replace(name: string, content: string): Promise<void> {
    await this.#stage(name, content);
    await rename(join(this.#dir, `${name}.new`), join(this.#dir, name));
    await syncDirectory(this.#dir);
  }

  async #stage(name: string, content: string): Promise<void> {
    await mkdir(this.#dir, { recursive: true, mode: 0o750 });
    await chown(this.#dir, 0, this.#gid);
    await chmod(this.#dir, 0o750);
    const file = await open(join(this.#dir, `${name}.new`), 'w', 0o640);
    try {
      await file.writeFile(content);
      await file.chmod(0o640);
      await file.chown(0, this.#gid);
      await file.sync();
    } finally {
      await file.close();
    }
  }
}
