import { limitConcurrency } from '@skep/io/concurrency';
import { runChecked } from '@skep/io/process';
import { SwarmError, errorMessage, formatDurationMs } from '@skep/kernel';
import type { ObservedVolume } from '@skep/model';

import { unlessAborted } from './local/volume-gate.ts';

const TIMEOUT_MS = 5_000;
const PROBES_MAX = 4;
/** `f_type` of statfs(2) for NFS, SMB, CIFS, SMB2, Ceph, FUSE, 9p and Lustre. */
const NETWORK_TYPES: ReadonlySet<number> = new Set([
  0x6969, 0x517b, 0xff534d42, 0xfe534d42, 0xc36400, 0x65735546, 0x1021997, 0xbd00bd0,
]);

const PROBE = `
const fs = require('node:fs');
const path = process.argv[1];
let result = null;
try {
  const stats = fs.statSync(path, { bigint: true });
  result = {
    inode: String(stats.ino),
    birthNs: String(stats.birthtimeNs),
    type: Number(BigInt.asUintN(32, fs.statfsSync(path, { bigint: true }).type)),
    hasData: stats.isDirectory() ? fs.opendirSync(path).readSync() !== null : !stats.isFile() || stats.size > 0n,
  };
} catch (error) {
  if (error.code !== 'ENOENT' && error.code !== 'ENOTDIR') result = { error: error.message };
}
process.stdout.write(JSON.stringify(result));
`;

interface PathFacts {
  readonly inode: string;
  readonly birthNs: string;
  readonly type: number;
  readonly hasData: boolean;
}

/** Inspects data directories. It uses child processes, because a dead mount blocks the calling thread indefinitely. */
export class DirectoryFinder {
  readonly #nodeId: () => string;
  readonly #limit = limitConcurrency(PROBES_MAX);
  /** Child processes that have not exited, by path. A path gets no second one. */
  readonly #probes = new Map<string, Promise<string>>();

  constructor(nodeId: () => string) {
    this.#nodeId = nodeId;
  }

  /** Returns null if the path does not exist. @throws SwarmError `unavailable` if that cannot be determined. */
  async find(path: string): Promise<ObservedVolume | null> {
    const facts = await this.#limit(() => this.#inspect(path));
    if (facts === null) {
      return null;
    }
    const isNetwork = NETWORK_TYPES.has(facts.type);
    // Without a birth time, equal inode numbers on two local disks would look like the same directory.
    const origin = facts.birthNs === '0' && !isNetwork ? this.#nodeId() : facts.birthNs;
    return {
      storage: isNetwork ? 'network' : 'local',
      copyId: `${facts.inode}-${origin}`,
      hasData: facts.hasData,
    };
  }

  async #inspect(path: string): Promise<PathFacts | null> {
    const timeout = AbortSignal.timeout(TIMEOUT_MS);
    let result: PathFacts | { readonly error: string } | null;
    try {
      result = JSON.parse(await unlessAborted(this.#probe(path), timeout)) as typeof result;
    } catch (error) {
      const noResponse = `the file system did not respond within ${formatDurationMs(TIMEOUT_MS)}`;
      result = { error: timeout.aborted ? noResponse : errorMessage(error) };
    }
    if (result !== null && 'error' in result) {
      throw new SwarmError('unavailable', `cannot inspect ${path}: ${result.error}`);
    }
    return result;
  }

  #probe(path: string): Promise<string> {
    const running = this.#probes.get(path);
    if (running !== undefined) {
      return running;
    }
    const options = { timeoutMs: 2 * TIMEOUT_MS, cwd: '/', env: {} };
    const probe = runChecked(process.execPath, ['-e', PROBE, '--', path], options).finally(() =>
      this.#probes.delete(path),
    );
    this.#probes.set(path, probe);
    return probe;
  }
}
