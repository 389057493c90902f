import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { SwarmError } from '@skep/kernel';
import { BootstrapIdentity, RAFT_FILE } from '@skep/wire';

import type { ManagerProcess } from '../manager/manager-process.ts';

/** A timeout undoes the init, so it must suffice for a very slow host. A manager that crashes is detected earlier. */
export const INIT_TIMEOUT_MS = 5 * 60_000;

/** Returns the identity that the first manager issued to this node, or undefined until the cluster exists. */
export function readIssuedIdentity(raftDir: string): BootstrapIdentity | undefined {
  const path = join(raftDir, RAFT_FILE.identity);
  if (!existsSync(path)) {
    return undefined;
  }
  const parsed = BootstrapIdentity.parse(JSON.parse(readFileSync(path, 'utf8')));
  return parsed.isCommitted ? parsed : undefined;
}

/** @throws SwarmError if the manager cannot start, or does not create the cluster in time. */
export async function waitForIssuedIdentity(
  raftDir: string,
  manager: ManagerProcess,
): Promise<BootstrapIdentity> {
  const deadlineMs = performance.now() + INIT_TIMEOUT_MS;
  let issued = readIssuedIdentity(raftDir);
  while (issued === undefined) {
    await manager.assertStarts();
    if (performance.now() > deadlineMs) {
      throw new SwarmError(
        'deadline_exceeded',
        `timed out waiting for the manager to create the cluster: ${await manager.lastLogLine()}`,
      );
    }
    await delay(20);
    issued = readIssuedIdentity(raftDir);
  }
  return issued;
}
