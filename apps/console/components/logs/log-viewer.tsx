'use client';

import { ArrowDownToLine, Download, PanelBottom, WrapText } from 'lucide-react';
import { useCallback, useEffect, useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { LogsSelect } from '@skep/contract';
import { isEnded } from '@skep/reasons';

import { useProjectSelection } from '../../api/project.ts';
import { useLive } from '../../live/live.tsx';
import type { LogRange } from '../../logs/messages.ts';
import { longerTail } from '../../logs/range.ts';
import {
  DEFAULT_LOG_SETTINGS,
  sortedLabels,
  toLogFilter,
  taskLabels,
  type LogSettings,
} from '../../logs/settings.ts';
import { useLogs, type LogsHandle } from '../../logs/use-logs.ts';
import { download } from '../../ui/browser/download.ts';
import { useIsPhone } from '../../ui/browser/media.ts';
import { IconButton, LinkButton } from '../../ui/controls/button.tsx';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { FilterBox } from '../../ui/lists/filter-box.tsx';
import { sendDockRequest } from '../dock/dock-requests.ts';
import { LogHistogram } from './log-histogram.tsx';
import { LogLines } from './log-lines.tsx';
import { Notices, useGaps } from './log-notices.tsx';
import { LevelToggles, MatchToggles, SocketState, TaskToggles, Toggle } from './log-toggles.tsx';
import { LogToolbar } from './log-toolbar.tsx';

const LAST_LINES: LogRange = { tail: 500 };
const NO_KEYS: Readonly<Record<string, () => void>> = {};

interface LogViewerProps {
  readonly select: LogsSelect;
  /** A stable key for a `select` whose members change dynamically. The buffer is kept while the key is unchanged. */
  readonly chosen?: string;
  /** An alternative WebSocket path with the same protocol. */
  readonly path?: string;
  /** Replaces the selected project. */
  readonly project?: string;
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
  /** On a phone, whether all controls are shown. Set it if the page has the options button. */
  readonly areOptionsOpen?: boolean;
}

/** Shows the merged logs of several tasks, with filters and a follow mode. */
export function LogViewer(props: LogViewerProps) {
  return <Viewer key={JSON.stringify([props.chosen ?? props.select, props.range, props.path])} {...props} />;
}

/** Returns the logs, and a function that reads them again with a longer tail if that can add lines. */
function useGrowingLogs({ select, range: initial = LAST_LINES, path, project }: LogViewerProps) {
  const [range, setRange] = useState(initial);
  const [isFollowing, setFollowing] = useState(true);
  const logs = useLogs(select, range, path, project);
  const tail = longerTail(range.tail);
  const { cutoff } = logs;
  const loadOlder =
    cutoff?.reason === 'tail' && tail !== undefined
      ? () => {
          setRange({ ...range, tail, boundaryMs: cutoff.atMs });
          setFollowing(false);
        }
      : undefined;
  return { logs, range, loadOlder, isFollowing, setFollowing };
}

/** Returns the message for a log without visible lines. It must not claim silence for lines that were not read. */
function useEmptyText(logs: LogsHandle, hasGaps: boolean, hint: string | undefined): string {
  const t = useTranslations('logs');
  const c = useTranslations('common');
  if (logs.total > 0) {
    return t('noMatch', { total: logs.total });
  }
  if (hasGaps) {
    return t('noneLoaded');
  }
  return logs.socket === 'connecting' ? c('loading') : (hint ?? t('empty'));
}

function Viewer(props: LogViewerProps) {
  const { select, name, first = DEFAULT_LOG_SETTINGS, onSettingsChange } = props;
  const { isCurrentOnly = false, isPinned = false, path, chosen } = props;
  const t = useTranslations('logs');
  const c = useTranslations('common');
  const { logs, range, loadOlder, isFollowing, setFollowing } = useGrowingLogs(props);
  const isPhone = useIsPhone();
  const [settings, setSettings] = useState(first);
  const [wrapChoice, setWrap] = useState<boolean>();
  const isWrapped = wrapChoice ?? isPhone;
  const names = useMemo(() => taskLabels(logs.tasks), [logs.tasks]);
  const slotNames = useMemo(() => sortedLabels(names), [names]);
  const colours = useMemo(() => names.map((each) => slotNames.indexOf(each)), [names, slotNames]);
  const gaps = useGaps(logs, names);
  const emptyText = useEmptyText(logs, gaps.all.length > 0, props.emptyHint);

  const { store } = useLive();
  const { scope } = useProjectSelection();
  // The store does not have the tasks of another project.
  const ended =
    isCurrentOnly && (props.project ?? scope) === scope
      ? logs.tasks.flatMap(([index, id]) => {
          const task = store.get('tasks', id);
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
      const header = gaps.all.map((gap) => `# ${gap}\n`).join('');
      download(`${name}_${new Date().toISOString().slice(0, 16).replaceAll(':', '-')}Z.log`, header + text);
    });
  };
  const pin = () => {
    const view = {
      range,
      isCurrentOnly,
      first: settings,
      project: scope,
      ...(path === undefined ? {} : { path }),
      ...(chosen === undefined ? {} : { chosen }),
    };
    sendDockRequest({ kind: 'logs', select, name, view });
  };
  return (
    <section
      className="flex min-h-0 flex-1 flex-col"
      aria-label={isPinned ? t('pinned', { name }) : t('title')}
    >
      <LogToolbar
        areOptionsOpen={props.areOptionsOpen}
        filter={
          <FilterBox
            isInDock={isPinned}
            value={settings.pattern}
            onChange={(pattern) => change({ pattern })}
            label={t('filter')}
            placeholder={settings.isRegex ? t('filterRegex') : t('filter')}
          />
        }
        matching={<MatchToggles settings={settings} onChange={change} />}
        count={
          logs.shown < logs.total ? (
            <span className="text-xs text-muted figures">
              {c('shownOf', { shown: logs.shown, total: logs.total })}
            </span>
          ) : null
        }
        toggles={
          <>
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
          </>
        }
        link={
          props.endedHref === undefined ? null : (
            <LinkButton href={props.endedHref} tone="ghost">
              {t('ended.title')}
            </LinkButton>
          )
        }
        status={<SocketState state={logs.socket} isFollowing={isFollowing && settings.cut === undefined} />}
        actions={
          <>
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
          </>
        }
      />
      {logs.histogram === undefined ? null : (
        <LogHistogram
          histogram={logs.histogram}
          isCutOff={logs.cutoff !== undefined}
          selection={settings.cut}
          onSelect={(cut) => change({ cut })}
        />
      )}
      <Notices logs={logs} failures={gaps.failures} onLoadOlder={loadOlder} />
      {logs.shown === 0 && (logs.refused === undefined || logs.total > 0) ? (
        <p className="px-4 py-8 text-muted sm:px-6">{emptyText}</p>
      ) : null}
      <LogLines
        key={range.tail}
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
