import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, fsyncSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { Worker, isMainThread, parentPort, workerData } from 'node:worker_threads';

interface Work {
  readonly directory: string;
  readonly layers: number;
  readonly layerBytes: number;
}

const BLOCK_BYTES = 256 * 1024;

/**
 * Returns the milliseconds that this machine needs for what no receiver of an image can omit: hashing and durably
 * writing each layer twice, as a blob and unpacked. Each host is one thread, without a network or decompression.
 */
export async function measureBareReceivers(hosts: number, work: Work): Promise<number> {
  const root = mkdtempSync(join(work.directory, 'bare-'));
  try {
    const workers = Array.from({ length: hosts }, () => {
      const data: Work = { ...work, directory: mkdtempSync(join(root, 'host-')) };
      return new Worker(new URL(import.meta.url), { workerData: data });
    });
    await Promise.all(workers.map((worker) => once(worker, 'message')));
    const startedMs = performance.now();
    workers.forEach((worker) => worker.postMessage('start'));
    await Promise.all(workers.map((worker) => once(worker, 'message')));
    return performance.now() - startedMs;
  } finally {
    rmSync(root, { recursive: true });
  }
}

function receive({ directory, layers, layerBytes }: Work): void {
  const block = randomBytes(BLOCK_BYTES);
  for (let file = 0; file < 2 * layers; file += 1) {
    const fd = openSync(join(directory, String(file)), 'w');
    const hash = createHash('sha256');
    for (let at = 0; at < layerBytes; at += BLOCK_BYTES) {
      const part = block.subarray(0, layerBytes - at);
      hash.update(part);
      writeSync(fd, part);
    }
    hash.digest();
    fsyncSync(fd);
    closeSync(fd);
  }
}

if (!isMainThread) {
  parentPort?.once('message', () => {
    receive(workerData as Work);
    parentPort?.postMessage('done');
  });
  parentPort?.postMessage('ready');
}
