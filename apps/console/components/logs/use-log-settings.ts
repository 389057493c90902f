'use client';

import { useSearchParams } from 'next/navigation';
import { useEffect, useEffectEvent, useState } from 'react';

import { DEFAULT_LOG_SETTINGS, parseLogSettings, toUrlQuery, type LogSettings } from '../../logs/settings.ts';
import { replaceQuery } from '../../ui/browser/query-state.ts';

/** Typing starts a search after a pause of this length. */
const TYPING_MS = 250;

export interface LogSettingsHandle {
  readonly settings: LogSettings;
  /** The same, but the pattern waits for a pause in typing. */
  readonly applied: LogSettings;
  readonly change: (part: Partial<LogSettings>) => void;
  /** Opens the link of a line on this page, so that Back returns to the search. */
  readonly open: (href: string) => void;
}

/** Keeps the settings of a viewer in the URL, or only in memory if it has its own `first` settings. */
export function useLogSettings(first: Partial<LogSettings> | undefined): LogSettingsHandle {
  const search = useSearchParams();
  const isInUrl = first === undefined;
  const [settings, setSettings] = useState(() =>
    isInUrl ? parseLogSettings(new URLSearchParams(search)) : { ...DEFAULT_LOG_SETTINGS, ...first },
  );
  const [pattern, setPattern] = useState(settings.pattern);
  useEffect(() => {
    const timer = setTimeout(() => setPattern(settings.pattern), TYPING_MS);
    return () => clearTimeout(timer);
  }, [settings.pattern]);
  const readUrl = () => {
    const next = parseLogSettings(new URLSearchParams(window.location.search));
    if (isInUrl && JSON.stringify(toUrlQuery(next)) !== JSON.stringify(toUrlQuery(settings))) {
      setSettings(next);
      setPattern(next.pattern);
    }
  };
  // The router reports a URL late, possibly after the next keystroke. The location itself is always current.
  const onNavigation = useEffectEvent((_search: URLSearchParams) => readUrl());
  // oxlint-disable-next-line react/set-state-in-effect -- the location is an external system
  useEffect(() => onNavigation(search), [search]);
  return {
    settings,
    applied: { ...settings, pattern },
    change: (part) => {
      // Any change leaves the context of a line.
      const next = { ...settings, line: undefined, ...part };
      setSettings(next);
      if (isInUrl) {
        replaceQuery(toUrlQuery(next));
      }
    },
    open: (href) => {
      window.history.pushState(null, '', href);
      readUrl();
    },
  };
}
