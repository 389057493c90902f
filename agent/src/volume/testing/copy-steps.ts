// The steps that a leader and a worker perform on the copies of a test node.
import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';

import { isDataDirectory } from '@skep/model';
import { HOST_RESPONSES, TreeRecordReader, type TreeRecord, type VolumeRequest } from '@skep/wire';

import type { ContainerConfig } from '../../engine/api/container-config.ts';
import { TASK_ID_LABEL } from '../../engine/api/task-label.ts';
import type { TestNode } from './test-node.ts';

export function containerOn(source: string, readOnly = false): ContainerConfig {
  const mount = { source, target: '/data', readOnly };
  return {
    image: 'busybox',
    network: { mode: 'none' },
    cmd: ['sleep', '1000'],
    mounts: [
      isDataDirectory(source) ? { ...mount, type: 'bind', createSource: true } : { ...mount, type: 'volume' },
    ],
  };
}

/** Returns the container ID. */
export function startTask({ volumes, fixture }: TestNode, claim: string, source = claim): Promise<string> {
  const taskId = randomUUID();
  return volumes.fence(taskId, [claim], async () => {
    await volumes.track([claim]);
    return fixture.start({ ...containerOn(source), labels: { [TASK_ID_LABEL]: taskId } });
  });
}

export async function snapshot({ volumes }: TestNode, name: string): Promise<TreeRecord[]> {
  const request = { kind: 'snapshotVolumes' as const, volumes: [name], hooks: [], freezeTimeoutMs: 20_000 };
  const output = await volumes.snapshot(request, Readable.from([]), new AbortController().signal);
  return new TreeRecordReader().push(await buffer(output));
}

export type Commit = Extract<VolumeRequest, { readonly ask: 'commitVolume' }>;

/** Runs the final pass of a move, or with `set` of a conversion, and returns the request that commits it. */
export async function copyTo(
  source: TestNode,
  target: TestNode,
  volume: string,
  set: { readonly setId?: string } = {},
): Promise<Commit> {
  const id = { transferId: randomUUID(), volume };
  const offer = await source.volumes.handle({
    ask: 'offerVolume',
    ...id,
    toNodeId: target.nodeId,
    isFinal: true,
  });
  const { labels, dataId, clock } = HOST_RESPONSES.offerVolume.parse(offer);
  const from = { nodeId: source.nodeId, addr: source.addr };
  for (;;) {
    const pass = await target.volumes.handle({ ask: 'pullVolume', ...id, ...set, passId: 'p1', from });
    if (HOST_RESPONSES.pullVolume.parse(pass).isDone) {
      return { ask: 'commitVolume', ...id, ...set, replace: false, labels, dataId, clock };
    }
  }
}
