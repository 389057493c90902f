'use client';

import { ArrowDownToLine, CaseSensitive, Download, PanelBottom, Regex, WrapText } from 'lucide-react';
import { useCallback, useEffect, useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { LogsSelect } from '@skep/contract';
import { isEnded } from '@skep/reasons';

import { useLive } from '../../live/live.tsx';
import type { TaskRow } from '../../live/rows.ts';
import type { LogRange } from '../../logs/messages.ts';
import { DEFAULT_LOG_SETTINGS, toLogFilter, taskLabels, type LogSettings } from '../../logs/settings.ts';
import { useLogs } from '../../logs/use-logs.ts';
import { download } from '../../ui/browser/download.ts';
import { useIsPhone } from '../../ui/browser/media.ts';
import { IconButton, LinkButton } from '../../ui/controls/button.tsx';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { FilterBox } from '../../ui/lists/filter-box.tsx';
import { sendDockRequest } from '../dock/dock-requests.ts';
import { LogHistogram } from './log-histogram.tsx';
import { LogLines } from './log-lines.tsx';
import { LevelToggles, Notices, SocketState, TaskToggles, Toggle } from './log-toggles.tsx';

const LAST_LINES: LogRange = { tail: 500 };
const NO_KEYS: Readonly<Record<string, () => void>> = {};

interface LogViewerProps {
  readonly select: LogsSelect;
  /** A stable key for a `select` whose members change dynamically. The buffer is kept while the key is unchanged. */
  readonly chosen?: string;
  /** An alternative WebSocket path with the same protocol. */
  readonly path?: string;
  /** The prefix of the downloaded file's name. */
  readonly name: string;
  readonly emptyHint?: string;
  readonly range?: LogRange;
  /** Hides tasks that have ended. */
  readonly isCurrentOnly?: boolean;
  /** The initial filter settings. */
  readonly first?: LogSettings;
  readonly onSettingsChange?: (settings: LogSettings) => void;
  /** The link to the list of ended tasks. */
  readonly endedHref?: string;
  /** The viewer is in the dock. */
  readonly isPinned?: boolean;
}

/** Shows the merged logs of several tasks, with filters and a follow mode. */
export function LogViewer(props: LogViewerProps) {
  return <Viewer key={JSON.stringify([props.chosen ?? props.select, props.range, props.path])} {...props} />;
}

function Viewer(props: LogViewerProps) {
  const {
    select,
    name,
    emptyHint,
    range = LAST_LINES,
    first = DEFAULT_LOG_SETTINGS,
    onSettingsChange,
  } = props;
  const { isCurrentOnly = false, isPinned = false, path, chosen } = props;
  const t = useTranslations('logs');
  const c = useTranslations('common');
  const logs = useLogs(select, range, path);
  const isPhone = useIsPhone();
  const [settings, setSettings] = useState(first);
  const [wrapChoice, setWrap] = useState<boolean>();
  const [isFollowing, setFollowing] = useState(true);
  const isWrapped = wrapChoice ?? isPhone;
  const names = useMemo(() => taskLabels(logs.tasks), [logs.tasks]);
  const slotNames = useMemo(() => [...new Set(names)], [names]);
  const colours = useMemo(() => names.map((each) => slotNames.indexOf(each)), [names, slotNames]);

  const { store } = useLive();
  const ended = isCurrentOnly
    ? logs.tasks.flatMap(([index, id]) => {
        const task = store.get('tasks', id) as unknown as TaskRow | undefined;
        return task === undefined || isEnded(task) ? [index] : [];
      })
    : [];
  // Serialized, so that new tasks retrigger the effect only if the filter really changes.
  const filter = JSON.stringify(toLogFilter(settings, names, new Set(ended)));
  const { setFilter } = logs;
  useEffect(() => {
    setFilter(JSON.parse(filter) as ReturnType<typeof toLogFilter>);
  }, [filter, setFilter]);

  const change = useCallback(
    (part: Partial<LogSettings>) => {
      const next = { ...settings, ...part };
      setSettings(next);
      onSettingsChange?.(next);
    },
    [settings, onSettingsChange],
  );
  // A pinned viewer stays mounted on every page, even when hidden, so only the page's viewer handles shortcuts.
  useShortcuts(isPinned ? NO_KEYS : { f: () => setFollowing(true), w: () => setWrap(!isWrapped) });
  const save = () => {
    void logs.toText(names).then((text) => {
      download(`${name}_${new Date().toISOString().slice(0, 16).replaceAll(':', '-')}Z.log`, text);
    });
  };
  const pin = () => {
    const view = {
      range,
      isCurrentOnly,
      first: settings,
      ...(path === undefined ? {} : { path }),
      ...(chosen === undefined ? {} : { chosen }),
    };
    sendDockRequest({ kind: 'logs', select, name, view });
  };
  return (
    <section className="flex min-h-0 flex-1 flex-col" aria-label={t('title')}>
      <div className="flex flex-wrap items-center gap-2 border-b border-line px-4 py-2 sm:px-6">
        <FilterBox
          isInDock={isPinned}
          value={settings.pattern}
          onChange={(pattern) => change({ pattern })}
          label={t('filter')}
          placeholder={settings.isRegex ? t('filterRegex') : t('filter')}
        />
        <Toggle
          label={t('regex')}
          isOn={settings.isRegex}
          onToggle={() => change({ isRegex: !settings.isRegex })}
        >
          <Regex size={14} />
        </Toggle>
        <Toggle
          label={t('case')}
          isOn={settings.isCaseSensitive}
          onToggle={() => change({ isCaseSensitive: !settings.isCaseSensitive })}
        >
          <CaseSensitive size={16} />
        </Toggle>
        {logs.shown < logs.total ? (
          <span className="text-xs text-muted figures">
            {c('shownOf', { shown: logs.shown, total: logs.total })}
          </span>
        ) : null}
        <LevelToggles
          counts={logs.counts}
          hidden={settings.hiddenLevels}
          onChange={(hiddenLevels) => change({ hiddenLevels })}
        />
        <TaskToggles
          names={slotNames}
          hidden={settings.hiddenNames}
          onChange={(hiddenNames) => change({ hiddenNames })}
        />
        <span className="flex flex-1 items-center justify-end gap-1">
          {props.endedHref === undefined ? null : (
            <LinkButton href={props.endedHref} tone="ghost">
              {t('ended.title')}
            </LinkButton>
          )}
          <SocketState state={logs.socket} isFollowing={isFollowing && settings.cut === undefined} />
          <Toggle label={t('wrap')} isOn={isWrapped} onToggle={() => setWrap(!isWrapped)}>
            <WrapText size={14} />
          </Toggle>
          <Toggle label={t('follow')} isOn={isFollowing} onToggle={() => setFollowing(!isFollowing)}>
            <ArrowDownToLine size={14} />
          </Toggle>
          <IconButton label={t('download')} onClick={save}>
            <Download size={14} />
          </IconButton>
          {isPinned ? null : (
            <IconButton label={t('pin')} onClick={pin}>
              <PanelBottom size={14} />
            </IconButton>
          )}
        </span>
      </div>
      {logs.histogram === undefined ? null : (
        <LogHistogram
          histogram={logs.histogram}
          selection={settings.cut}
          onSelect={(cut) => change({ cut })}
        />
      )}
      <Notices logs={logs} names={names} />
      {logs.shown === 0 && (logs.refused === undefined || logs.total > 0) ? (
        <p className="px-4 py-8 text-muted sm:px-6">
          {logs.socket === 'connecting'
            ? c('loading')
            : logs.total > 0
              ? t('noMatch', { total: logs.total })
              : (emptyHint ?? t('empty'))}
        </p>
      ) : null}
      <LogLines
        logs={logs}
        names={names}
        colours={colours}
        isWrapped={isWrapped}
        isFollowing={isFollowing}
        onFollow={setFollowing}
      />
    </section>
  );
}
