'use client';

import { MoveRight } from 'lucide-react';
import { useCallback, useId, useMemo, useState, type RefCallback } from 'react';
import { useTranslations } from 'use-intl';

import { startAfterOf } from '@skep/model/start-order';

import type { Domains } from '../../../api/use-domains.ts';
import { Panel } from '../../../ui/layout/panel.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import type { StackSummary } from '../use-stacks.ts';
import { layOut, type GraphNode, type Layout } from './layout.ts';
import { linesOf, nodeHeight, ServiceNode } from './service-node.tsx';

interface StackDiagramProps {
  readonly summary: StackSummary;
  readonly domains: Domains;
  /** The names of the drifted services. */
  readonly drifted: ReadonlySet<string>;
}

/** Returns the width of an element, and the ref that observes it. The first value is set before the first paint. */
function useWidth(): readonly [number | undefined, RefCallback<HTMLElement>] {
  const [width, setWidth] = useState<number>();
  const ref = useCallback((element: HTMLElement | null) => {
    if (element === null) {
      return undefined;
    }
    const measure = () => setWidth(Math.floor(element.getBoundingClientRect().width));
    const observer = new ResizeObserver(measure);
    measure();
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  return [width, ref];
}

/** Panel that shows the services of a stack as cards, with an arrow for each `depends_on`. */
export function StackDiagram({ summary: { name, services }, domains, drifted }: StackDiagramProps) {
  const t = useTranslations('stacks.overview');
  const [width, ref] = useWidth();
  const [active, setActive] = useState<string>();
  const nodes = new Map(
    services.map((row) => [row.service.spec.name, { row, lines: linesOf(name, row, domains.data ?? []) }]),
  );
  // The graph is serialized, so that a change of state does not recompute the layout.
  const graph = JSON.stringify(
    [...nodes].map(([id, { row, lines }]): GraphNode => ({
      id,
      height: nodeHeight(lines.length),
      dependsOn: startAfterOf(row.service.spec.labels).map(({ service }) => service),
    })),
  );
  const layout = useMemo(() => layOut(JSON.parse(graph) as GraphNode[], width ?? 0), [graph, width]);
  const failed = new Set(
    services.filter(({ summary }) => summary.state.family === 'bad').map(({ service }) => service.spec.name),
  );
  return (
    <Panel
      title={t('diagram')}
      isFlush
      actions={
        <span className="flex items-center gap-1.5 pr-2 text-xs text-muted">
          {layout.edges.length === 0 ? null : <MoveRight size={16} strokeWidth={1.5} aria-hidden="true" />}
          {t(layout.edges.length === 0 ? 'noDependencies' : 'legend')}
        </span>
      }
    >
      <InlineProblem error={domains.error} padding="px-4 py-3" />
      <div className="overflow-auto rounded-b-md bg-bg bg-[radial-gradient(var(--line)_1px,transparent_1px)] bg-size-[16px_16px] p-4 sm:max-h-[70dvh] sm:p-6 sm:[scrollbar-gutter:stable]">
        <div ref={ref} />
        {width === undefined ? null : (
          <div className="relative mx-auto" style={{ width: layout.width, height: layout.height }}>
            <Edges layout={layout} active={active} failed={failed} />
            <ul aria-label={t('diagram')}>
              {layout.boxes.map(({ id, x, y, ...size }) => {
                const node = nodes.get(id);
                return node === undefined ? null : (
                  <li
                    key={id}
                    className="absolute"
                    style={{ left: x, top: y, ...size }}
                    onPointerEnter={() => setActive(id)}
                    onPointerLeave={() => setActive(undefined)}
                    onFocus={() => setActive(id)}
                    onBlur={() => setActive(undefined)}
                  >
                    <ServiceNode stack={name} {...node} isDrifted={drifted.has(id)} />
                  </li>
                );
              })}
            </ul>
          </div>
        )}
      </div>
    </Panel>
  );
}

interface EdgesProps {
  readonly layout: Layout;
  /** The service under the pointer or with the focus. Its edges are highlighted. */
  readonly active: string | undefined;
  readonly failed: ReadonlySet<string>;
}

/** In paint order. */
const TONES = [
  { tone: 'normal', className: 'text-control' },
  { tone: 'failed', className: 'text-bad' },
  { tone: 'active', className: 'text-accent' },
] as const;

function Edges({ layout: { width, height, edges }, active, failed }: EdgesProps) {
  const id = useId();
  const toneOf = ({ from, to }: Layout['edges'][number]) =>
    from === active || to === active ? 'active' : failed.has(to) ? 'failed' : 'normal';
  return (
    <svg aria-hidden="true" width={width} height={height} className="absolute overflow-visible">
      {TONES.map(({ tone, className }) => (
        <g key={tone} fill="none" stroke="currentColor" strokeWidth={1.5} className={className}>
          <marker id={id + tone} markerWidth={5} markerHeight={5} refX={5} refY={2.5} orient="auto">
            <path d="M0,0L5,2.5L0,5Z" fill="currentColor" stroke="none" />
          </marker>
          {edges
            .filter((edge) => toneOf(edge) === tone)
            .map(({ from, to, path }) => (
              <path key={`${from} ${to}`} d={path} markerEnd={`url(#${id}${tone})`} />
            ))}
        </g>
      ))}
    </svg>
  );
}
