'use client';

import { History } from 'lucide-react';
import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { LogsGap } from '@skep/contract';

import { timeOfKey } from '../../logs/line-key.ts';
import { millisecondsOf } from '../../logs/time.ts';
import type { LogsHandle } from '../../logs/use-logs.ts';
import { Button } from '../../ui/controls/button.tsx';
import { useClock } from '../../ui/format/quantity.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';

const GAP_CODES = [
  'unreachable',
  'busy',
  'slowPattern',
  'unreadable',
  'truncated',
  'timeLimit',
  'stream',
] as const;

interface Gaps {
  /** The errors of the request and of its sources. */
  readonly failures: readonly string[];
  /** Also the start and the end of the log, if they are missing. Times have the format of a downloaded file. */
  readonly all: readonly string[];
}

/** Returns messages that describe which lines are missing. */
export function useGaps({ gaps, error, cutoff, socket }: LogsHandle): Gaps {
  const t = useTranslations('logs');
  const describe = ({ code, node = '', task = '', message }: LogsGap): string => {
    const known = GAP_CODES.find((each) => each === code);
    return known === undefined ? message : t(`gaps.${known}`, { node, task, message });
  };
  const failures = [...(error === undefined ? [] : [error]), ...gaps.map(describe)];
  const start =
    cutoff === undefined ? [] : [t(`cutoff.${cutoff.reason}`, { time: new Date(cutoff.atMs).toISOString() })];
  return { failures, all: [...start, ...failures, ...(socket === 'lost' ? [t('disconnected')] : [])] };
}

interface NoticesProps {
  readonly logs: LogsHandle;
  readonly failures: readonly string[];
  readonly patternError: string | undefined;
  /** The key of the linked line. */
  readonly line: string | undefined;
  readonly onLoadOlder: () => void;
  readonly onLeaveLine: () => void;
}

/** Shows filter errors, which lines are missing, and how to get them. */
export function Notices({ logs, failures, patternError, line, onLoadOlder, onLeaveLine }: NoticesProps) {
  const t = useTranslations('logs');
  const clock = useClock();
  const { cutoff, countedFromMs, search, gaps } = logs;
  const lineNs = timeOfKey(line);
  const isLimited = gaps.some(({ code }) => code === 'timeLimit');
  const isUncounted =
    search === 'done' && !isLimited && countedFromMs !== undefined && countedFromMs !== cutoff?.atMs;
  const warnings = [
    ...(patternError === undefined ? [] : [t('badPattern', { error: patternError })]),
    ...(isUncounted ? [t('uncounted', { time: clock(countedFromMs) })] : []),
    ...(lineNs !== undefined && search === 'done' && logs.boundary < 0 ? [t('lineMissing')] : []),
    ...failures,
  ];
  const action = (label: string, onClick: () => void) => (
    <Button
      className="h-6! shrink-0"
      blocked={search === 'searching' ? t('socket.searching') : undefined}
      onClick={onClick}
    >
      {label}
    </Button>
  );
  return warnings.length === 0 && cutoff === undefined && lineNs === undefined ? null : (
    <div className="flex flex-wrap items-center gap-x-6 gap-y-1 border-b border-line bg-raised px-4 py-1.5 text-xs sm:px-6">
      <div role="status" className="empty:hidden">
        {warnings.map((warning) => (
          <p key={warning} className="flex items-center gap-2">
            <StateGlyph glyph="attention" family="warn" size={10} />
            {warning}
          </p>
        ))}
      </div>
      {failures.length > 0 && !isLimited ? action(t('searchAgain'), logs.reload) : null}
      {cutoff === undefined ? null : (
        <Hint text={t(`cutoff.${cutoff.reason}`, { time: clock(cutoff.atMs) })}>
          {cutoff.reason === 'page'
            ? action(t(isLimited ? 'continue' : 'loadOlder'), onLoadOlder)
            : t('cutoff.remedy')}
        </Hint>
      )}
      {lineNs === undefined ? null : (
        <Hint text={t('context', { time: clock(millisecondsOf(lineNs)) })}>
          {action(t('showLatest'), onLeaveLine)}
        </Hint>
      )}
    </div>
  );
}

function Hint({ text, children }: { readonly text: string; readonly children: ReactNode }) {
  return (
    <p className="flex items-center gap-2">
      <History size={12} aria-hidden="true" className="shrink-0 text-muted" />
      <span>{text}</span>
      {children}
    </p>
  );
}
