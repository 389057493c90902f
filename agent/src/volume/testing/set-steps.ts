// The steps that a leader and a worker perform on the volume sets of test nodes.
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';

import { present } from '@skep/kernel';
import { isDataDirectory, type CopyMark } from '@skep/model';
import { HOST_RESPONSES, type SetRole, type SetStatus } from '@skep/wire';
import { expect } from 'vitest';

import { copyTo, type Commit } from './copy-steps.ts';
import type { TestNode } from './test-node.ts';

const HOST_SCRIPT = join(import.meta.dirname, '../../../../packaging/scripts/host.sh');

/** Node has no name for EDQUOT. */
export const QUOTA_EXCEEDED = expect.objectContaining({ errno: -constants.errno.EDQUOT }) as Error;

export const volumeRoot = ({ fixture }: TestNode): string => join(fixture.root, 'data/volumes');

export const setPath = (node: TestNode, setId: string, path = ''): string =>
  join(volumeRoot(node), '.sets', setId, path);

/** Prepares a task that wants a set, and returns the ID of the set that its first volume is in. */
export async function prepareTask(
  node: TestNode,
  names: readonly string[],
  sizeBytes?: number,
): Promise<string> {
  const create = async (): Promise<void> => {
    for (const name of names) {
      if (isDataDirectory(name)) {
        mkdirSync(name, { recursive: true });
      } else {
        await node.fixture.engine.volumes.create({ name, labels: { tier: 'db' } });
      }
    }
  };
  await node.volumes.fence(randomUUID(), names, create, { names, sizeBytes });
  return node.reported(names[0] ?? '')?.setId ?? '';
}

export async function statusOf(node: TestNode, setId: string): Promise<SetStatus | undefined> {
  const sets = HOST_RESPONSES.inspectSets.parse(await node.volumes.handle({ ask: 'inspectSets' }));
  return sets.find((set) => set.setId === setId);
}

export async function configure(
  node: TestNode,
  setId: string,
  revision: number,
  role: SetRole,
): Promise<void> {
  await node.volumes.handle({ ask: 'configureSet', setId, revision, role });
}

export const standbyOf = ({ nodeId, addr }: TestNode): SetRole => ({
  type: 'standby',
  from: { nodeId, addr },
});

/** Gives the nodes their roles. The term is also the revision. */
export async function pair(primary: TestNode, standby: TestNode, setId: string, term: number): Promise<void> {
  await configure(primary, setId, term, { type: 'primary', term, standbyIds: [standby.nodeId] });
  await configure(standby, setId, term, standbyOf(primary));
}

/** Returns the bytes that the pass has received. */
export async function sync(standby: TestNode, setId: string): Promise<number> {
  const request = { ask: 'syncSet', setId, passId: randomUUID() } as const;
  for (;;) {
    const { isDone, bytes } = HOST_RESPONSES.syncSet.parse(await standby.volumes.handle(request));
    if (isDone) {
      return bytes;
    }
  }
}

export async function mark(node: TestNode, names: readonly string[], decision: CopyMark): Promise<void> {
  for (const volume of names) {
    await node.volumes.handle({ ask: 'markVolume', volume, mark: decision });
  }
}

/** Copies a volume into a set on its own node, and returns the request that commits it. */
export async function stageConversion(node: TestNode, volume: string, setId: string): Promise<Commit> {
  return { ...(await copyTo(node, node, volume, { setId })), replace: true };
}

export const lineageOf = (node: TestNode, name: string) => present(node.reported(name)?.lineage, 'a lineage');

/** The IDs of the `btrfs send` or `btrfs receive` processes that this process has started. */
export function childrenRunning(command: string): number[] {
  const pid = String(process.pid);
  return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')
    .split(' ')
    .filter(
      (child) =>
        child !== '' && readFileSync(`/proc/${child}/cmdline`, 'utf8').startsWith(`btrfs\0${command}`),
    )
    .map(Number);
}

/** Runs a function of the package's scripts on the volumes of a node. */
export function runHostScript(node: TestNode, name: 'unmount_volume_sets' | 'dissolve_volume_sets'): void {
  execFileSync('sh', ['-euc', `. "$0"; ${name} "$1"`, HOST_SCRIPT, volumeRoot(node)], { stdio: 'pipe' });
}
