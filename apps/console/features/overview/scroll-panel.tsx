import clsx from 'clsx';
import type { ReactNode } from 'react';

import { Panel } from '../../ui/layout/panel.tsx';

interface ScrollPanelProps {
  readonly title: string;
  readonly count?: number;
  readonly actions?: ReactNode;
  readonly className?: string;
  readonly children: ReactNode;
}

/** A panel whose content scrolls when the layout gives it less height than it needs. */
export function ScrollPanel({ title, count, actions, className, children }: ScrollPanelProps) {
  return (
    <Panel
      title={
        <>
          {title} <span className="font-normal text-muted figures">{count}</span>
        </>
      }
      actions={actions}
      isFlush
      className={clsx('grid min-h-0 grid-cols-1 grid-rows-[auto_minmax(0,1fr)] overflow-hidden', className)}
    >
      <div
        role="group"
        aria-label={title}
        tabIndex={0}
        className="relative h-full overflow-x-hidden overflow-y-auto focus-visible:outline-offset-[-2px]"
      >
        {children}
      </div>
    </Panel>
  );
}
