import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';

import { onTestFinished } from 'vitest';

import type { BackupBucket } from '@skep/model';

import { fetchProgram } from './test-programs.ts';

/**
 * Runs `rclone serve s3` with a new port and new credentials, until the test ends. The bucket is `backups` in `directory`.
 * `prefix` is a command that enters a network namespace.
 */
export async function serveS3(
  directory: string,
  {
    address = '127.0.0.1',
    prefix = [],
  }: { readonly address?: string; readonly prefix?: readonly string[] } = {},
): Promise<{ readonly bucket: BackupBucket; readonly stop: () => Promise<void> }> {
  mkdirSync(join(directory, 'backups'), { recursive: true });
  const rclone = fetchProgram('rclone');
  const [accessKeyId, secretAccessKey] = [randomUUID(), randomUUID()];
  const [program, ...args] = [...prefix, rclone, 'serve', 's3', directory, '--config=/dev/null'];
  const flags = [`--addr=${address}:0`, `--auth-key=${accessKeyId},${secretAccessKey}`];
  const child = spawn(program, [...args, ...flags], { stdio: ['ignore', 'ignore', 'pipe'] });
  const closed = once(child, 'close');
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await closed;
  };
  onTestFinished(stop);
  const endpoint = await new Promise<string>((resolve, reject) => {
    let log = '';
    child.once('close', () => reject(new Error(`rclone exited: ${log}`)));
    child.stderr.on('data', (chunk) => {
      log += String(chunk);
      const [url] = /http:\/\/[\d.]+:\d+(?=\/)/.exec(log) ?? [];
      if (url !== undefined) {
        resolve(url);
      }
    });
  });
  return {
    bucket: { type: 's3', endpoint, region: 'us-east-1', bucket: 'backups', accessKeyId, secretAccessKey },
    stop,
  };
}
