import { join } from 'node:path';

import type { Logger } from 'pino';
import { z } from 'zod';

import { isDiskFull, readTextIfPresent, writeFileAtomically } from '@skep/io/fs';
import { SwarmError, errorMessage, tryParseJson } from '@skep/kernel';

import { migrateContainerRecords } from './001-container-records.ts';
import { migrateVolumeRecords } from './002-volume-records.ts';
import { migrateImageList } from './003-image-list.ts';
import { migrateBuildCache } from './004-build-cache.ts';

/**
 * Step N converts format N - 1 to format N. Releases up to 0.4.0 record no format, which counts as 0. Add steps only at
 * the end. A step must be idempotent and make its writes durable, and the previous release must still open its result.
 */
const STEPS: readonly ((dataRoot: string) => Promise<void>)[] = [
  migrateContainerRecords,
  migrateVolumeRecords,
  migrateImageList,
  migrateBuildCache,
];

const FormatFile = z.object({ format: z.int().nonnegative() });

/**
 * Converts the node's data directory to the current format. Call it before anything else reads the directory. The format
 * is recorded after the last step, so the steps run again after an interruption.
 * @throws SwarmError `failed_precondition` for a newer format or a failed step, `data_loss` for a corrupt format file.
 */
export async function migrateDataRoot(dataRoot: string, log: Pick<Logger, 'info' | 'warn'>): Promise<void> {
  const path = join(dataRoot, 'format.json');
  const from = readFormat(path);
  const to = STEPS.length;
  if (from > to) {
    throw new SwarmError(
      'failed_precondition',
      `${dataRoot} was written by a newer version of Skep (format ${String(from)}; this version reads up to ${String(to)}); install that version again`,
    );
  }
  if (from === to) {
    return;
  }
  for (const step of STEPS.slice(from)) {
    await step(dataRoot).catch((cause: unknown) => {
      throw new SwarmError(
        'failed_precondition',
        `cannot migrate ${dataRoot}: ${errorMessage(cause)}; fix the cause and start Skep again to resume`,
        { cause },
      );
    });
  }
  try {
    await writeFileAtomically(path, `${JSON.stringify({ format: to })}\n`);
    log.info({ from, to }, 'recorded the format of the data directory');
  } catch (err) {
    // swarmd must start on a full disk. The next start repeats the steps.
    if (!isDiskFull(err)) {
      throw err;
    }
    log.warn({ err }, 'failed to record the format of the data directory');
  }
}

function readFormat(path: string): number {
  const text = readTextIfPresent(path);
  if (text === undefined) {
    return 0;
  }
  const { data } = FormatFile.safeParse(tryParseJson(text));
  if (data === undefined) {
    throw new SwarmError(
      'data_loss',
      `${path} is corrupt; remove it, unless a newer version of Skep wrote it`,
    );
  }
  return data.format;
}
