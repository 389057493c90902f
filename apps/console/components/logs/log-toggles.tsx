'use client';

import clsx from 'clsx';
import { CaseSensitive, Regex } from 'lucide-react';
import { useFormatter, useTranslations } from 'use-intl';

import { LOG_LEVELS } from '@skep/model/log-search';

import type { LogsState } from '../../logs/messages.ts';
import type { LogSettings } from '../../logs/settings.ts';
import { seriesPattern, seriesStyle } from '../../ui/charts/series.tsx';
import { IconButton } from '../../ui/controls/button.tsx';
import { LEVEL_TEXT } from './log-row.tsx';

interface ToggleProps {
  readonly label: string;
  readonly isOn: boolean;
  readonly onToggle: () => void;
  readonly children: React.ReactNode;
}

export function Toggle({ label, isOn, onToggle, children }: ToggleProps) {
  return (
    <IconButton
      label={label}
      aria-pressed={isOn}
      onClick={onToggle}
      className={isOn ? 'border-accent! text-accent!' : ''}
    >
      {children}
    </IconButton>
  );
}

interface MatchTogglesProps {
  readonly settings: LogSettings;
  readonly onChange: (part: Partial<LogSettings>) => void;
}

export function MatchToggles({ settings: { isRegex, isCaseSensitive }, onChange }: MatchTogglesProps) {
  const t = useTranslations('logs');
  return (
    <>
      <Toggle label={t('regex')} isOn={isRegex} onToggle={() => onChange({ isRegex: !isRegex })}>
        <Regex size={14} />
      </Toggle>
      <Toggle
        label={t('case')}
        isOn={isCaseSensitive}
        onToggle={() => onChange({ isCaseSensitive: !isCaseSensitive })}
      >
        <CaseSensitive size={16} />
      </Toggle>
    </>
  );
}

interface SocketStateProps {
  readonly logs: LogsState;
  readonly isFollowing: boolean;
}

/** Shows the state of the search and the connection, and whether following is paused. */
export function SocketState({ logs: { socket, search }, isFollowing }: SocketStateProps) {
  const t = useTranslations('logs');
  const state = search === 'done' || socket === 'lost' ? socket : search;
  const isPaused = state === 'open' && !isFollowing;
  return (
    <span role="status" className="mr-1 inline-flex items-center gap-1.5 text-xs text-muted">
      <span
        aria-hidden="true"
        className={clsx(
          'size-2 rounded-full',
          isPaused || state === 'ended' ? 'bg-off' : state === 'open' ? 'bg-ok' : 'bg-warn',
        )}
      />
      {t(isPaused ? 'socket.paused' : `socket.${state}`)}
    </span>
  );
}

interface LevelTogglesProps {
  readonly counts: Readonly<Record<'E' | 'W', number>>;
  readonly hidden: readonly string[];
  readonly onChange: (hidden: readonly string[]) => void;
}

export function LevelToggles({ counts, hidden, onChange }: LevelTogglesProps) {
  const t = useTranslations('logs');
  const format = useFormatter();
  return (
    <div
      role="group"
      aria-label={t('levels')}
      className="flex gap-px overflow-hidden rounded-sm border border-line"
    >
      {LOG_LEVELS.map((level) => {
        const isShown = !hidden.includes(level);
        return (
          <button
            key={level}
            type="button"
            aria-pressed={isShown}
            onClick={() => {
              onChange(isShown ? [...hidden, level] : hidden.filter((each) => each !== level));
            }}
            className={clsx(
              'inline-flex h-7 min-w-7 items-center justify-center gap-1 px-1.5 text-xs figures hover:bg-raised focus-visible:outline-offset-[-2px]',
              !isShown && 'line-through opacity-60',
            )}
          >
            <span aria-hidden="true" className={clsx('mono', LEVEL_TEXT[level])}>
              {level}
            </span>
            <span className="sr-only">{t(`levelNames.${level}`)}</span>
            {isShown && (level === 'E' || level === 'W') ? (
              <span className="text-muted">{format.number(counts[level], { notation: 'compact' })}</span>
            ) : null}
          </button>
        );
      })}
    </div>
  );
}

const CHIPS_MAX = 14;

interface TaskTogglesProps {
  readonly names: readonly string[];
  readonly hidden: readonly string[];
  readonly onChange: (hidden: readonly string[]) => void;
}

/** Shows one coloured chip per slot. A click hides its lines. An Alt-click or double click hides all others. */
export function TaskToggles({ names, hidden, onChange }: TaskTogglesProps) {
  const t = useTranslations('logs');
  if (names.length < 2) {
    return null;
  }
  return (
    <div role="group" aria-label={t('tasks')} className="flex max-w-full flex-wrap gap-1">
      {names.slice(0, CHIPS_MAX).map((name, index) => {
        const isShown = !hidden.includes(name);
        return (
          <button
            key={name}
            type="button"
            aria-pressed={isShown}
            style={{ ...seriesStyle(index), borderLeftStyle: seriesPattern(index) }}
            onClick={(event) => {
              if (event.altKey) {
                onChange(names.filter((each) => each !== name));
              } else {
                onChange(isShown ? [...hidden, name] : hidden.filter((each) => each !== name));
              }
            }}
            onDoubleClick={() => {
              onChange(names.filter((each) => each !== name));
            }}
            className={clsx(
              'series h-6 rounded-sm border-l-[3px] bg-raised px-1.5 font-mono text-xs',
              !isShown && 'line-through opacity-60',
            )}
          >
            {name}
          </button>
        );
      })}
      {names.length > CHIPS_MAX ? (
        <span className="text-xs text-muted">+{names.length - CHIPS_MAX}</span>
      ) : null}
      {hidden.length > 0 ? (
        <button type="button" className="rounded-sm px-1 text-xs underline" onClick={() => onChange([])}>
          {t('showAll')}
        </button>
      ) : null}
    </div>
  );
}
