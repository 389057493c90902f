'use client';

import { useTranslations } from 'use-intl';

import { HEIGHT_MAX_PX, HEIGHT_MIN_PX } from '../../components/dock/dock-tabs.ts';

const STEP_PX = 32;

interface DockHandleProps {
  readonly heightPx: number;
  readonly onHeight: (heightPx: number) => void;
}

/** Resize handle at the top of the dock, for pointer and arrow keys. */
export function DockHandle({ heightPx, onHeight }: DockHandleProps) {
  const t = useTranslations('terminal');
  const resize = (requestedPx: number) => {
    const maxPx = Math.min(HEIGHT_MAX_PX, window.innerHeight * 0.8);
    onHeight(Math.round(Math.max(HEIGHT_MIN_PX, Math.min(requestedPx, maxPx))));
  };
  return (
    <div
      role="separator"
      aria-orientation="horizontal"
      aria-label={t('dock.size')}
      aria-valuenow={heightPx}
      aria-valuemin={HEIGHT_MIN_PX}
      aria-valuemax={HEIGHT_MAX_PX}
      tabIndex={0}
      className="absolute inset-x-0 -top-1 z-10 h-2 cursor-row-resize touch-none hover:bg-accent/40 max-sm:hidden"
      onPointerDown={(event) => {
        event.currentTarget.setPointerCapture(event.pointerId);
      }}
      onPointerMove={(event) => {
        if (event.currentTarget.hasPointerCapture(event.pointerId)) {
          resize(heightPx - event.movementY);
        }
      }}
      onKeyDown={(event) => {
        if (event.key === 'ArrowUp' || event.key === 'ArrowDown') {
          event.preventDefault();
          resize(heightPx + (event.key === 'ArrowUp' ? STEP_PX : -STEP_PX));
        }
      }}
    />
  );
}
