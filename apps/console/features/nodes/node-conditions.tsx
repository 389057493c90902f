'use client';

import { conditionFindings } from '@skep/reasons';

import { useSay } from '../../components/cluster/why.tsx';
import type { NodeRow } from '../../live/rows.ts';
import { RelTime } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';

/** One banner per condition of a node, with the remedy. */
export function NodeConditions({ node }: { readonly node: NodeRow }) {
  const tell = useSay();
  return conditionFindings(node)
    .map(tell)
    .map(({ code, headline, sinceMs, next, command }) => (
      <Banner key={code} tone="warn">
        <p className="font-semibold">
          {headline} {sinceMs === undefined ? null : <RelTime atMs={sinceMs} />}
        </p>
        <p className="text-muted">
          {next} {command === undefined ? null : <code className="font-mono">{command}</code>}
        </p>
      </Banner>
    ));
}
