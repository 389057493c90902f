'use client';

import { useTranslations } from 'use-intl';

import { HealthBadge } from '../../components/cluster/findings.tsx';
import { routes } from '../../navigation/routes.ts';
import { RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { copyKey, copyState, type VolumeCopy } from './copies.ts';
import { CopyButtons, type CopyAction } from './copy-actions.tsx';
import { CopyNode, CopyUsers, CopyWarning, DataFacts } from './copy-cells.tsx';
import { VolumeSize } from './volume-size.tsx';

interface CopyCardsProps {
  readonly copies: readonly VolumeCopy[];
  readonly actionsOf: (copy: VolumeCopy) => readonly CopyAction[];
}

/** Shows the copies of one volume side by side. */
export function CopyCards({ copies, actionsOf }: CopyCardsProps) {
  const t = useTranslations('storage');
  const v = useTranslations('volumes');
  return (
    <div className="grid gap-4 lg:grid-cols-2 2xl:grid-cols-3">
      {copies.map((copy) => {
        const { name, node, nodeId, host, placement } = copy;
        return (
          <Panel
            key={copyKey(copy)}
            title={
              <EntityLink href={routes.volume({ name, node: nodeId })}>{t('copyOn', { node })}</EntityLink>
            }
            actions={
              <HealthBadge kind="volume" id={copyKey(copy)} observed={copyState(copy)} className="pr-2" />
            }
            isSpaced
          >
            <Facts>
              <Fact name={v('node')}>
                <CopyNode copy={copy} />
              </Fact>
              <Fact name={v('usedBy')}>
                <CopyUsers copy={copy} isExpanded />
              </Fact>
              {host === undefined ? null : (
                <>
                  <Fact name={v('size')}>
                    <VolumeSize volume={host} isExpanded />
                  </Fact>
                  <Fact name={v('created')}>
                    <RelTime atMs={host.createdAtMs} />
                  </Fact>
                </>
              )}
              <DataFacts copy={copy} />
            </Facts>
            {placement?.hasData === false ? <p className="text-muted">{t('emptyCopy')}</p> : null}
            <CopyWarning copy={copy} />
            <div className="flex flex-wrap gap-2">
              <CopyButtons actions={actionsOf(copy)} />
            </div>
          </Panel>
        );
      })}
    </div>
  );
}
