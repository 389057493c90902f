'use client';

import clsx from 'clsx';
import { useRouter } from 'next/navigation';
import { useEffect, useState, type MouseEvent, type ReactNode, type SyntheticEvent } from 'react';
import { useTranslations } from 'use-intl';

import { useTaskUsage } from '../../api/use-usage.ts';
import { UsedCpus, UsedMemory } from '../../components/cluster/usage-gauges.tsx';
import { useTaskHeadline } from '../../components/cluster/use-explanations.ts';
import { useLive, useRow } from '../../live/live.tsx';
import { nodeName, taskName, type TaskRow } from '../../live/rows.ts';
import { useTaskState } from '../../live/task-state.ts';
import { RelTime } from '../../ui/format/quantity.tsx';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { StateBadge } from '../../ui/status/state-badge.tsx';

/** Hover delay before a task's usage is fetched. */
const HOVER_DELAY_MS = 250;

function tileAt({ target }: SyntheticEvent): HTMLElement | undefined {
  return target instanceof Element ? (target.closest<HTMLElement>('[data-task]') ?? undefined) : undefined;
}

interface TileInteractionsProps {
  readonly onFilter: (text: string) => void;
  readonly children: ReactNode;
}

/**
 * Handles hover, focus and click for all tiles by event delegation, without re-rendering the map.
 * It describes the current task in a status bar and outlines the tiles of its service.
 */
export function TileInteractions({ onFilter, children }: TileInteractionsProps) {
  const router = useRouter();
  const { store } = useLive();
  const [hovered, setHovered] = useState<{ readonly task: string; readonly service: string }>();
  const onHover = (event: SyntheticEvent) => {
    const { task, service } = tileAt(event)?.dataset ?? {};
    if (task !== undefined && service !== undefined) {
      setHovered((old) => (old?.task === task ? old : { task, service }));
    }
  };
  const open = (event: MouseEvent) => {
    const href = tileAt(event)?.getAttribute('href');
    const isPlain = !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey);
    if (typeof href === 'string' && isPlain) {
      event.preventDefault();
      router.push(href);
    }
  };
  useShortcuts({
    s: () => {
      const task = hovered === undefined ? undefined : store.get('tasks', hovered.task);
      if (task !== undefined) {
        onFilter(`service:${task.serviceName}`);
      }
    },
  });
  return (
    <div
      // The negative margin cancels the page's bottom padding.
      className="-mb-8 flex flex-1 flex-col"
      onPointerOver={onHover}
      onFocus={onHover}
      onClick={open}
      onPointerLeave={() => {
        setHovered(undefined);
      }}
    >
      {hovered === undefined ? null : (
        // A style rule needs no re-render and also matches tiles that mount later.
        <style>{`[data-service="${CSS.escape(hovered.service)}"]>span{box-shadow:0 0 0 2px var(--text)}`}</style>
      )}
      <div className="grow">{children}</div>
      <div
        className={clsx(
          'sticky -bottom-8 z-10 -mb-8 flex h-10 items-center gap-4 overflow-hidden border-t border-line bg-surface px-4 whitespace-nowrap sm:px-6',
          // Phones have no hover.
          hovered === undefined && 'max-sm:hidden',
        )}
      >
        <HoveredTask key={hovered?.task ?? ''} id={hovered?.task} />
      </div>
    </div>
  );
}

function HoveredTask({ id }: { readonly id: string | undefined }) {
  const t = useTranslations('map');
  const task = useRow('tasks', id);
  const node = useRow('nodes', task?.nodeId);
  const why = useTaskHeadline();
  const stateOf = useTaskState();
  if (task === undefined) {
    return <p className="truncate text-muted">{t('hint')}</p>;
  }
  const state = stateOf(task, node);
  return (
    <>
      <span className="truncate font-medium">{taskName(task, node)}</span>
      <StateBadge state={state} />
      <span className="text-muted max-sm:hidden">
        <RelTime atMs={task.status.atMs} />
      </span>
      {node === undefined ? null : <span className="max-sm:hidden">{nodeName(node)}</span>}
      {state.family === 'ok' ? <DelayedUsage task={task} /> : <span className="truncate">{why(task)}</span>}
    </>
  );
}

function DelayedUsage({ task }: { readonly task: TaskRow }) {
  const [isDelayOver, setDelayOver] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => {
      setDelayOver(true);
    }, HOVER_DELAY_MS);
    return () => {
      clearTimeout(timer);
    };
  }, []);
  return isDelayOver ? <TaskUsage id={task.id} /> : null;
}

function TaskUsage({ id }: { readonly id: string }) {
  const usage = useTaskUsage('id', id).of(id)?.usage;
  return usage === undefined ? null : (
    <span className="inline-flex gap-4 max-sm:hidden">
      <UsedCpus usage={usage} />
      <UsedMemory usage={usage} />
    </span>
  );
}
