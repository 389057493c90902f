'use client';

import { ArrowDownToLine, Download, PanelBottom, WrapText } from 'lucide-react';
import { usePathname, useSearchParams } from 'next/navigation';
import { useEffect, useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { LogsSelect } from '@skep/contract';
import { patternError } from '@skep/model/log-search';

import { useProjectSelection } from '../../api/project.ts';
import { totalsOf } from '../../logs/histogram.ts';
import type { LogQuery } from '../../logs/messages.ts';
import { lineHref, sortedLabels, taskLabels, toLogQuery, type LogSettings } from '../../logs/settings.ts';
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
import { TimePicker } from './time-picker.tsx';
import { useLogSettings, type LogSettingsHandle } from './use-log-settings.ts';

const NO_KEYS: Readonly<Record<string, () => void>> = {};
/** No frame reports that a node is back, so a followed log repeats its search. */
const RETRY_MS = 30_000;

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
  /** Omits tasks that have ended. */
  readonly isCurrentOnly?: boolean;
  /** The initial settings of a viewer in the dock or in a dialog. Without them, the settings are in the URL. */
  readonly first?: Partial<LogSettings>;
  /** With `first`: the page that the links of lines open. */
  readonly pageHref?: string;
  /** The link to the list of ended tasks. */
  readonly endedHref?: string;
  /** The viewer is in the dock. */
  readonly isPinned?: boolean;
  /** On a phone, whether all controls are shown. Set it if the page has the options button. */
  readonly areOptionsOpen?: boolean;
}

/** Searches and follows the merged logs of several tasks. The nodes apply the filter. */
export function LogViewer(props: LogViewerProps) {
  const handle = useLogSettings(props.first);
  return (
    <Viewer key={JSON.stringify([props.chosen ?? props.select, props.path])} {...props} handle={handle} />
  );
}

/** Returns the logs with their scroll state, which starts again with each query and each older page. */
function useScrolledLogs({ select, path, project }: LogViewerProps, query: LogQuery) {
  const logs = useLogs(select, query, path, project);
  const key = JSON.stringify(query);
  const initial = { key, pages: 0, isFollowing: query.line === undefined };
  const [scroll, setScroll] = useState(initial);
  if (scroll.key !== key) {
    setScroll(initial);
  }
  const { isFollowing, pages } = scroll;
  const { reload, search, socket, gaps } = logs;
  const mayRecover = gaps.some(({ code }) => ['unreachable', 'busy', 'stream'].includes(code));
  const shouldRetry = mayRecover && isFollowing && pages === 0 && search === 'done' && socket !== 'ended';
  useEffect(() => {
    const timer = shouldRetry ? setTimeout(reload, RETRY_MS) : undefined;
    return () => clearTimeout(timer);
  }, [shouldRetry, reload]);
  return {
    logs,
    isFollowing,
    listKey: `${key}${String(pages)}`,
    setFollowing: (isOn: boolean) =>
      setScroll((old) => (old.isFollowing === isOn ? old : { ...old, isFollowing: isOn })),
    loadOlder: () => {
      logs.loadOlder();
      // An empty list has no position to keep.
      setScroll({ key, pages: pages + 1, isFollowing: logs.shown === 0 });
    },
  };
}

/** Returns the message for a log without lines. It must not claim silence for lines that were not searched. */
function useEmptyText(logs: LogsHandle, query: LogQuery, hasGaps: boolean, hint: string | undefined): string {
  const t = useTranslations('logs');
  if (logs.search === 'searching') {
    return t('searching');
  }
  if (query.filter !== undefined || query.omit.length > 0) {
    return t(hasGaps ? 'noMatchPartial' : 'noMatch');
  }
  if (hasGaps) {
    return t('noneLoaded');
  }
  return (query.range ?? query.lastMs ?? query.line) === undefined ? (hint ?? t('empty')) : t('emptyRange');
}

/** Shows the number of matches. */
function MatchCount({ logs }: { readonly logs: LogsHandle }) {
  const t = useTranslations('logs');
  const count = Math.max(logs.shown, totalsOf(logs.histogram).all);
  const isExact = logs.search === 'done' && logs.countedFromMs === undefined && logs.gaps.length === 0;
  return count === 0 ? null : (
    <span className="text-xs text-muted figures">{t(isExact ? 'matches' : 'matchesMin', { count })}</span>
  );
}

function Viewer({ handle, ...props }: LogViewerProps & { readonly handle: LogSettingsHandle }) {
  const { select, name, isCurrentOnly = false, isPinned = false, path, chosen } = props;
  const { settings, applied, change } = handle;
  const t = useTranslations('logs');
  const invalid = patternError(applied);
  const query = toLogQuery(invalid === undefined ? applied : { ...applied, isRegex: false }, isCurrentOnly);
  const { logs, listKey, loadOlder, isFollowing, setFollowing } = useScrolledLogs(props, query);
  const isPhone = useIsPhone();
  const [wrapChoice, setWrap] = useState<boolean>();
  const isWrapped = wrapChoice ?? isPhone;
  const names = useMemo(() => taskLabels(logs.tasks), [logs.tasks]);
  const slotNames = useMemo(() => sortedLabels(names), [names]);
  const colours = useMemo(() => names.map((each) => slotNames.indexOf(each)), [names, slotNames]);
  const gaps = useGaps(logs);
  const emptyText = useEmptyText(logs, query, gaps.all.length > 0, props.emptyHint);
  const { scope } = useProjectSelection();
  const currentHref = `${usePathname()}?${useSearchParams().toString()}`;
  const pageHref = props.first === undefined ? currentHref : props.pageHref;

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
      isCurrentOnly,
      first: settings,
      project: scope,
      ...(pageHref === undefined ? {} : { pageHref }),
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
        count={query.filter === undefined ? null : <MatchCount logs={logs} />}
        toggles={
          <>
            <TimePicker settings={settings} onChange={change} />
            <LevelToggles
              counts={totalsOf(logs.histogram)}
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
        status={<SocketState logs={logs} isFollowing={isFollowing} />}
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
          countedFromMs={logs.countedFromMs}
          isZoomed={settings.range !== undefined}
          onZoom={(range) => change({ range })}
        />
      )}
      <Notices
        logs={logs}
        failures={gaps.failures}
        patternError={invalid}
        line={query.line}
        onLoadOlder={loadOlder}
        onLeaveLine={() => change({})}
      />
      {logs.shown === 0 && logs.error === undefined ? (
        <p className="px-4 py-8 text-muted sm:px-6">{emptyText}</p>
      ) : null}
      <LogLines
        key={listKey}
        logs={logs}
        names={names}
        colours={colours}
        isWrapped={isWrapped}
        isFollowing={isFollowing}
        onFollow={setFollowing}
        links={{
          linked: query.line,
          hrefOf: pageHref === undefined ? undefined : lineHref(pageHref),
          onOpen: props.first === undefined ? handle.open : undefined,
        }}
      />
    </section>
  );
}
