import { z } from 'zod';

import { checkMessage } from '@skep/contract';
import { SwarmError, decodeCbor, encodeCbor } from '@skep/kernel';

import { crc32c } from '../../consensus/wal/crc32c.ts';
import type { UsageChanges } from './usage-history.ts';

/**
 * A usage file is a sequence of frames, one for each page of the history (little endian):
 *
 *   0  magic    4 bytes "SKU1"
 *   4  length   u32, of the payload
 *   8  crc      u32, CRC-32C of the payload
 *  12  payload  the page in CBOR, as managers exchange it
 */
const MAGIC = Buffer.from('SKU1');
const HEADER_BYTES = 12;

const Steps = z.object({ first: z.int().nonnegative(), codes: z.instanceof(Uint8Array) }).exactOptional();
const Page = z.object({
  untilMs: z.number(),
  widths: z.record(z.string(), z.int()),
  series: z.array(z.object({ key: z.string(), fine: Steps, coarse: Steps })),
});

const ExchangedPage = Page.extend({
  beginMs: z.number().exactOptional(),
  restoredUntilMs: z.number().exactOptional(),
  next: z.string().exactOptional(),
});

/** Decodes a page from another manager. @throws SwarmError `data_loss`. */
export function decodeUsageChanges(bytes: Uint8Array): UsageChanges {
  return checkMessage(ExchangedPage, decodeCbor(bytes), 'usage history from another manager');
}

export function encodePage(page: UsageChanges): Buffer {
  const payload = encodeCbor(page);
  const header = Buffer.alloc(HEADER_BYTES);
  MAGIC.copy(header);
  header.writeUInt32LE(payload.length, 4);
  header.writeUInt32LE(crc32c(payload), 8);
  return Buffer.concat([header, payload]);
}

/** Decodes one page at a time. @throws SwarmError `data_loss` at the first frame that is damaged or unknown. */
export function* decodePages(file: Buffer): Generator<UsageChanges, void> {
  let offset = 0;
  const invalid = (reason: string): SwarmError =>
    new SwarmError('data_loss', `${reason} at byte ${String(offset)}`);
  do {
    const start = offset + HEADER_BYTES;
    if (start > file.length || MAGIC.compare(file, offset, offset + MAGIC.length) !== 0) {
      throw invalid('unknown format');
    }
    const end = start + file.readUInt32LE(offset + 4);
    const payload = file.subarray(start, end);
    if (end > file.length || crc32c(payload) !== file.readUInt32LE(offset + 8)) {
      throw invalid('checksum mismatch');
    }
    const page = Page.safeParse(decodeCbor(payload));
    if (!page.success) {
      throw invalid('invalid page');
    }
    yield page.data;
    offset = end;
  } while (offset < file.length);
}
