'use client';

import { History } from 'lucide-react';
import { useTranslations } from 'use-intl';

import type { LogsHandle } from '../../logs/use-logs.ts';
import { Button } from '../../ui/controls/button.tsx';
import { useClock } from '../../ui/format/quantity.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';

interface Gaps {
  /** The errors of the stream and of its sources. */
  readonly failures: readonly string[];
  /** Also the start and the end of the log, if they are missing. Times have the format of a downloaded file. */
  readonly all: readonly string[];
}

/** Returns messages that describe which lines are missing. */
export function useGaps(logs: LogsHandle, names: readonly string[]): Gaps {
  const t = useTranslations('logs');
  const { cutoff, notes } = logs;
  const dropped = notes.reduce((sum, note) => sum + note.dropped, 0);
  const messages = [
    logs.refused?.message,
    dropped > 0 ? t('dropped', { count: dropped }) : undefined,
    ...notes
      .filter(({ state }) => state === 'unreachable')
      .map(({ task, message = '', notice }) => {
        if (notice === undefined) {
          return t('unreachable', { task: names[task] ?? '', message });
        }
        return notice.code === 'truncated'
          ? t('truncated', { shown: notice.shown, total: notice.total })
          : t('nodeUnreachable', { node: notice.node });
      }),
  ];
  // The tasks of one slot share a name, and often an error.
  const failures = [...new Set(messages)].filter((each) => each !== undefined);
  const start =
    cutoff === undefined ? [] : [t(`cutoff.${cutoff.reason}`, { time: new Date(cutoff.atMs).toISOString() })];
  return { failures, all: [...start, ...failures, ...(logs.socket === 'lost' ? [t('disconnected')] : [])] };
}

interface NoticesProps {
  readonly logs: LogsHandle;
  readonly failures: readonly string[];
  /** Undefined if older lines cannot be loaded. */
  readonly onLoadOlder: (() => void) | undefined;
}

/** Shows filter errors, and which lines are missing. */
export function Notices({ logs, failures, onLoadOlder }: NoticesProps) {
  const t = useTranslations('logs');
  const clock = useClock();
  const { cutoff } = logs;
  const warnings = [
    logs.patternError === undefined ? undefined : t('badPattern', { error: logs.patternError }),
    logs.isPatternSlow ? t('slowPattern') : undefined,
    ...failures,
  ].filter((line) => line !== undefined);
  return warnings.length === 0 && cutoff === undefined ? null : (
    <div className="border-b border-line bg-raised px-4 py-1.5 text-xs sm:px-6">
      <div role="status">
        {warnings.map((line) => (
          <p key={line} className="flex items-center gap-2">
            <StateGlyph glyph="attention" family="warn" size={10} />
            {line}
          </p>
        ))}
      </div>
      {cutoff === undefined ? null : (
        <p className="flex items-center gap-2">
          <History size={12} aria-hidden="true" className="shrink-0 text-muted" />
          <span>
            {t(`cutoff.${cutoff.reason}`, { time: clock(cutoff.atMs) })}{' '}
            {onLoadOlder === undefined ? t('cutoff.remedy') : null}
          </span>
          {onLoadOlder === undefined ? null : (
            <Button className="h-6! shrink-0" onClick={onLoadOlder}>
              {t('loadOlder')}
            </Button>
          )}
        </p>
      )}
    </div>
  );
}
