import { readFileSync, writeFileSync } from 'node:fs';

import type { Logger } from 'pino';

const CLOSE_WAIT_PATH = '/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_close_wait';
const CLOSE_WAIT_SECONDS = 3600;

/**
 * By default conntrack forgets a half-closed TCP connection after 60 idle seconds, and a later response is no longer
 * translated. Raises that timeout and never lowers it. The parameter exists only after the first NAT rule has loaded conntrack.
 */
export function raiseHalfCloseTimeout(logger: Logger): void {
  try {
    if (Number(readFileSync(CLOSE_WAIT_PATH, 'utf8')) < CLOSE_WAIT_SECONDS) {
      writeFileSync(CLOSE_WAIT_PATH, String(CLOSE_WAIT_SECONDS));
    }
  } catch (err) {
    logger.warn({ err }, 'failed to raise the conntrack timeout of half-closed connections');
  }
}
