'use client';

import { useSearchParams } from 'next/navigation';
import { Suspense, useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import { useIsLoaded } from '../../live/live.tsx';
import type { TimeRange } from '../../logs/histogram.ts';
import { parseLogSettings, parseList, toLogQuery, type LogSettings } from '../../logs/settings.ts';
import { routes } from '../../navigation/routes.ts';
import { lazyNamed } from '../../ui/browser/lazy.tsx';
import { replaceQuery, useQueryState } from '../../ui/browser/query-state.ts';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { Checkbox } from '../../ui/controls/field.tsx';
import { Page, PageFill } from '../../ui/layout/page.tsx';
import { Empty, Loading } from '../../ui/layout/states.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { SourcePicker } from './source-picker.tsx';
import { ALL, NAMES_MAX, isTruncated, isSpan, rangeOf, type Sources, type SourceKind } from './sources.ts';
import { TimePicker } from './time-picker.tsx';
import { useAvailableSources, useSelection } from './use-selection.ts';

const LogViewer = lazyNamed(async () => (await import('../../components/logs/log-viewer.tsx')).LogViewer);

/** Page that merges the logs of the selected sources. The URL holds the complete state, so it can be shared. */
export function LogsScreen() {
  const t = useTranslations('logs');
  return (
    <Page
      title={t('pageTitle')}
      actions={<LinkButton href={routes.endedTasks()}>{t('ended.title')}</LinkButton>}
    >
      {useIsLoaded() ? <Explorer /> : <Loading />}
    </Page>
  );
}

function Explorer() {
  const t = useTranslations('logs');
  const search = useSearchParams();
  const available = useAvailableSources();
  const [services, setServices] = useQueryState('services');
  const [stacks, setStacks] = useQueryState('stacks');
  const [nodes, setNodes] = useQueryState('nodes');
  const [last, setLast] = useQueryState('last', 'live');
  const [ended, setEnded] = useQueryState('ended', 'yes');
  const [choice, setChoice] = useState(() => parseLogSettings(new URLSearchParams(search.toString())));
  // A time range in the initial URL limits what is fetched.
  const [between, setBetween] = useState(choice.cut);
  const withEnded = ended === 'yes';
  const span = isSpan(last) ? last : 'live';
  const sources = useMemo<Sources>(
    () => ({ services: parseList(services), stacks: parseList(stacks), nodes: parseList(nodes) }),
    [services, stacks, nodes],
  );
  const setters: Readonly<Record<SourceKind, (text: string) => void>> = {
    services: setServices,
    stacks: setStacks,
    nodes: setNodes,
  };
  const { select, chosen: key } = useSelection({ chosen: sources, withEnded }, available);
  const saveChoice = (next: LogSettings, time: TimeRange | undefined) => {
    setChoice(next);
    replaceQuery(toLogQuery({ ...next, cut: next.cut ?? time }));
  };
  const setRange = (time: TimeRange | undefined) => {
    setBetween(time);
    saveChoice({ ...choice, cut: undefined }, time);
  };
  const canReadAll = available.services.length <= NAMES_MAX;
  return (
    <>
      <div className="flex flex-wrap items-center gap-x-4 gap-y-2 border-b border-line px-4 pb-3 sm:px-6">
        <SourcePicker
          selected={sources}
          available={available}
          onChange={(kind, names) => {
            setters[kind](names.join(','));
          }}
        />
        <TimePicker
          span={span}
          between={between}
          onSpan={(next) => {
            setLast(next);
            setRange(undefined);
          }}
          onBetween={setRange}
        />
        <Checkbox
          label={t('previous')}
          checked={withEnded}
          onChange={(isOn) => {
            setEnded(isOn ? 'yes' : 'no');
          }}
        />
      </div>
      {select === undefined ? (
        <Empty
          title={t('chooseTitle')}
          action={
            <Button
              tone="primary"
              blocked={canReadAll ? undefined : t('tooMany', { count: NAMES_MAX })}
              onClick={() => {
                setServices(ALL);
              }}
            >
              {t('allServices')}
            </Button>
          }
        >
          <p>{t('chooseText')}</p>
        </Empty>
      ) : (
        <Suspense fallback={<Loading />}>
          {isTruncated(sources, available) ? (
            <p className="flex items-center gap-2 bg-raised px-4 py-1.5 text-xs sm:px-6" role="status">
              <StateGlyph glyph="attention" family="warn" size={10} />
              {t('firstOnly', { count: NAMES_MAX })}
            </p>
          ) : null}
          <PageFill>
            <LogViewer
              select={select}
              chosen={key}
              name="logs"
              range={rangeOf(span, between)}
              isCurrentOnly={!withEnded}
              first={
                choice.cut !== undefined && choice.cut === between ? { ...choice, cut: undefined } : choice
              }
              onSettingsChange={(next) => {
                saveChoice(next, between);
              }}
            />
          </PageFill>
        </Suspense>
      )}
    </>
  );
}
