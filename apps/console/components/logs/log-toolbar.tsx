'use client';

import { useState, type ReactNode } from 'react';

import { useIsPhone } from '../../ui/browser/media.ts';
import { OptionsButton } from './options-button.tsx';

interface LogToolbarProps {
  readonly filter: ReactNode;
  /** The options of the filter. */
  readonly matching: ReactNode;
  /** How many lines pass the filters. */
  readonly count: ReactNode;
  readonly toggles: ReactNode;
  readonly link: ReactNode;
  readonly status: ReactNode;
  readonly actions: ReactNode;
  /** Set if the page has the options button. */
  readonly areOptionsOpen: boolean | undefined;
}

/** Arranges the controls of the log viewer. A phone shows one row, and the other controls on request. */
export function LogToolbar(props: LogToolbarProps) {
  const { filter, matching, count, toggles, link, status, actions, areOptionsOpen } = props;
  const [isOpen, setOpen] = useState(false);
  return useIsPhone() ? (
    <div className="space-y-2 border-b border-line px-4 py-2">
      <div className="flex items-center gap-2 whitespace-nowrap">
        <div className="min-w-0 flex-1">{filter}</div>
        {count}
        {status}
        {areOptionsOpen === undefined ? <OptionsButton isOpen={isOpen} onChange={setOpen} /> : null}
      </div>
      {(areOptionsOpen ?? isOpen) ? (
        <>
          <div className="flex flex-wrap items-center gap-1">
            {matching}
            {actions}
            {link}
          </div>
          <div className="flex flex-wrap items-center gap-2">{toggles}</div>
        </>
      ) : null}
    </div>
  ) : (
    <div className="flex flex-wrap items-center gap-2 border-b border-line px-6 py-2">
      {filter}
      {matching}
      {toggles}
      {count}
      <span className="flex flex-1 items-center justify-end gap-1">
        {link}
        {status}
        {actions}
      </span>
    </div>
  );
}
