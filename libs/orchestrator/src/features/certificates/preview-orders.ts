// A public CA limits the new certificates of a registered domain per week. Previews must leave some to production.
import { STACK_LABEL, type Certificate } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { certificateConfigOf } from './config.ts';

const WEEK_MS = 7 * 86_400_000;
/** Let's Encrypt allows 50. Previews order none beyond this number, which includes those of production. */
const PREVIEW_ORDERS_MAX = 30;

/** Without the public suffix list, domains such as `a.co.uk` and `b.co.uk` share one limit, which errs on the safe side. */
const registeredDomainOf = ({ name }: Certificate): string => name.split('.').slice(-2).join('.');

/** Returns the stack with the previews that use a host, or undefined if anything else uses it. */
function previewSourceOf(tx: ReadTx, host: string): string | undefined {
  const sources = tx
    .servicesByDomain(host)
    .map(({ spec }) => tx.get('preview', spec.labels?.[STACK_LABEL] ?? '')?.source);
  return sources.includes(undefined) ? undefined : sources[0];
}

/** Returns the IDs of the certificates of previews that must not be ordered yet, each with the stack that has those previews. */
export function heldPreviewOrders(tx: ReadTx, nowMs: number): Map<string, string> {
  const held = new Map<string, string>();
  // A private CA has no such limit.
  if (tx.list('preview').length === 0 || certificateConfigOf(tx).settings.caPem !== undefined) {
    return held;
  }
  const all = tx.list('certificate').filter(({ source }) => source === 'acme');
  for (const group of Map.groupBy(all, registeredDomainOf).values()) {
    const waiting: (readonly [Certificate, string])[] = [];
    let used = 0;
    for (const certificate of group) {
      const { name, bundle, order, createdAtMs, unusedSinceMs, nextAttemptAtMs = 0 } = certificate;
      const source = unusedSinceMs === undefined ? previewSourceOf(tx, name) : undefined;
      if (source === undefined && unusedSinceMs === undefined) {
        // The renewals of production are exempt from the limit.
        used += Number(bundle === undefined || createdAtMs > nowMs - WEEK_MS);
        continue;
      }
      used += Number(order !== undefined) + Number((bundle?.notBeforeMs ?? -Infinity) > nowMs - WEEK_MS);
      if (source !== undefined && order === undefined && (bundle === undefined || nextAttemptAtMs <= nowMs)) {
        waiting.push([certificate, source]);
      }
    }
    waiting
      .sort(([a], [b]) => a.createdAtMs - b.createdAtMs || (a.name < b.name ? -1 : 1))
      .slice(Math.max(0, PREVIEW_ORDERS_MAX - used))
      .forEach(([certificate, source]) => held.set(certificate.id, source));
  }
  return held;
}
