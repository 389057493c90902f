import { runChecked } from '@skep/io/process';

import type { PathFacts } from './path-facts.ts';

/** `f_type` of statfs(2) for NFS, SMB, CIFS, SMB2, Ceph, FUSE, 9p and Lustre. */
const NETWORK_TYPES = [0x6969, 0x517b, 0xff534d42, 0xfe534d42, 0xc36400, 0x65735546, 0x1021997, 0xbd00bd0];

const PROBE = `
const fs = require('node:fs');
const path = process.argv[1];
let result = null;
try {
  const type = Number(BigInt.asUintN(32, fs.statfsSync(path, { bigint: true }).type));
  const stats = fs.statSync(path, { bigint: true });
  result = {
    identity: {
      inode: String(stats.ino),
      birthNs: String(stats.birthtimeNs),
      isNetwork: ${JSON.stringify(NETWORK_TYPES)}.includes(type),
      isDirectory: stats.isDirectory(),
    },
    hasData: stats.isDirectory() ? fs.opendirSync(path).readSync() !== null : !stats.isFile() || stats.size > 0n,
  };
} catch (error) {
  if (error.code !== 'ENOENT' && error.code !== 'ENOTDIR') result = { error: error.message };
}
process.stdout.write(JSON.stringify(result));
`;

/** Inspects a path in a child process, because a dead server blocks the calling thread indefinitely. */
export async function readRemoteFacts(path: string, timeoutMs: number): Promise<PathFacts | null> {
  const output = await runChecked(process.execPath, ['-e', PROBE, '--', path], {
    timeoutMs,
    cwd: '/',
    env: {},
  });
  const result = JSON.parse(output) as PathFacts | { readonly error: string } | null;
  if (result !== null && 'error' in result) {
    throw new Error(result.error);
  }
  return result;
}
