'use client';

import clsx from 'clsx';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import { OptionsButton } from '../../components/logs/options-button.tsx';
import { useIsLoaded } from '../../live/live.tsx';
import { parseList } from '../../logs/settings.ts';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { useQueryState } from '../../ui/browser/query-state.ts';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { Checkbox } from '../../ui/controls/field.tsx';
import { Page, PageFill } from '../../ui/layout/page.tsx';
import { Empty, Loading } from '../../ui/layout/states.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { SourcePicker } from './source-picker.tsx';
import { ALL, NAMES_MAX, isTruncated, type Sources, type SourceKind } from './sources.ts';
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
  const available = useAvailableSources();
  const [services, setServices] = useQueryState('services');
  const [stacks, setStacks] = useQueryState('stacks');
  const [nodes, setNodes] = useQueryState('nodes');
  const [ended, setEnded] = useQueryState('ended', 'yes');
  const [areOptionsOpen, setOptionsOpen] = useState(false);
  const withEnded = ended === 'yes';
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
  return (
    <>
      <div className="flex flex-wrap items-center gap-2 border-line px-4 sm:gap-x-4 sm:border-b sm:px-6 sm:pb-3">
        <SourcePicker
          selected={sources}
          available={available}
          onChange={(kind, names) => {
            setters[kind](names.join(','));
          }}
        />
        <span className="flex sm:hidden">
          <OptionsButton isOpen={areOptionsOpen} onChange={setOptionsOpen} />
        </span>
        <div
          className={clsx(
            'w-full flex-wrap items-center gap-x-4 gap-y-2 sm:contents',
            areOptionsOpen ? 'flex' : 'hidden',
          )}
        >
          <Checkbox
            label={t('previous')}
            checked={withEnded}
            onChange={(isOn) => {
              setEnded(isOn ? 'yes' : 'no');
            }}
          />
        </div>
      </div>
      {select === undefined ? (
        <NoSelection serviceCount={available.services.length} onSelectAll={() => setServices(ALL)} />
      ) : (
        <LazyBoundary fallback={<Loading />}>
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
              areOptionsOpen={areOptionsOpen}
              isCurrentOnly={!withEnded}
            />
          </PageFill>
        </LazyBoundary>
      )}
    </>
  );
}

interface NoSelectionProps {
  readonly serviceCount: number;
  readonly onSelectAll: () => void;
}

function NoSelection({ serviceCount, onSelectAll }: NoSelectionProps) {
  const t = useTranslations('logs');
  if (serviceCount === 0) {
    return (
      <Empty
        title={t('noServices')}
        action={<LinkButton href={routes.services()}>{t('goToServices')}</LinkButton>}
      >
        {t('noServicesText')}
      </Empty>
    );
  }
  const blocked = serviceCount <= NAMES_MAX ? undefined : t('tooMany', { count: NAMES_MAX });
  return (
    <Empty
      title={t('chooseTitle')}
      action={
        <Button tone="primary" blocked={blocked} onClick={onSelectAll}>
          {t('allServices')}
        </Button>
      }
    >
      {t('chooseText')}
    </Empty>
  );
}
