'use client';

import { Layers, Plus, RefreshCw } from 'lucide-react';
import { useSearchParams } from 'next/navigation';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { useIsLoaded, useRows } from '../../live/live.tsx';
import { stackOf, type ConfigRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyDialog, lazyNamed } from '../../ui/browser/lazy.tsx';
import { Button, IconButton, RemoveButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { Page, Tabs } from '../../ui/layout/page.tsx';
import { Empty, Loading } from '../../ui/layout/states.tsx';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { ListScreen } from '../../ui/lists/list-screen.tsx';
import { useTextFilter } from '../../ui/lists/use-filtered.ts';
import { DataTable } from '../../ui/table/data-table.tsx';
import { useBlocked } from '../session/blocked.ts';
import { PayloadCard, usePayloadColumns } from './payload-cells.tsx';
import {
  allUsers,
  groupVersions,
  type Payload,
  type PayloadKind,
  type VersionedPayload,
} from './versions.ts';

const ConfigDialog = lazyDialog(async () => (await import('./config-dialog.tsx')).ConfigDialog);
const CreatePayload = lazyDialog(async () => (await import('./create-payload.tsx')).CreatePayload);

const RotateDialog = lazyDialog(async () => (await import('./rotate-dialog.tsx')).RotateDialog);
const VersionsDialog = lazyDialog(async () => (await import('./versions-dialog.tsx')).VersionsDialog);
const SecretSources = lazyNamed(async () => (await import('./sources/secret-sources.tsx')).SecretSources);

function fieldsOf(versioned: VersionedPayload): FilterFields {
  const { name, labels } = versioned.payload.spec;
  return { name, stack: stackOf(labels), service: allUsers(versioned).map((service) => service.spec.name) };
}

/** Page that lists secrets, which are write-only, or configs. */
export function PayloadsScreen({ kind }: { readonly kind: PayloadKind }) {
  const t = useTranslations('payloads');
  const isLoaded = useIsLoaded();
  const secrets = useRows('secrets');
  const configs = useRows('configs');
  const services = useRows('services');
  const payloads: readonly Payload[] = kind === 'secret' ? secrets : configs;
  const blocked = useBlocked(kind === 'secret' ? 'secret.write' : 'config.write');
  const syncedCall = useSyncedCall();
  const tab = useSearchParams().get('tab') === 'sources' ? 'sources' : kind;

  const [isCreating, setCreating] = useState(false);
  const [reading, setReading] = useState<ConfigRow>();
  const [opened, setOpened] = useState<{ readonly dialog: 'rotate' | 'versions'; readonly id: string }>();
  const all = useMemo(
    () =>
      groupVersions(kind, payloads, services).toSorted((a, b) =>
        a.payload.spec.name < b.payload.spec.name ? -1 : 1,
      ),
    [kind, payloads, services],
  );
  const list = useTextFilter(all, fieldsOf);
  // A rotation changes the id, so the open dialog keeps its last known entry.
  const [last, setLast] = useState<VersionedPayload>();
  const found = opened === undefined ? undefined : all.find(({ payload }) => payload.id === opened.id);
  if (found !== undefined && found !== last) {
    setLast(found);
  }
  const versioned = opened === undefined ? undefined : (found ?? last);
  const columns = usePayloadColumns(kind, setReading);
  const removal = useConfirmation((target: Payload) => ({
    title: t('removeTitle', { name: target.spec.name }),
    text: t(`removeText.${kind}`),
    ...(kind === 'secret' ? { typeName: target.spec.name } : {}),
    command: `swarm ${kind} rm ${target.spec.name}`,
    act: async () => {
      await (kind === 'secret'
        ? syncedCall('removeSecret', { params: { secret: target.id } })
        : syncedCall('removeConfig', { params: { config: target.id } }));
    },
  }));
  const removeButton = ({ payload, users }: VersionedPayload) => (
    <RemoveButton
      label={t('removeOf', { name: payload.spec.name })}
      blocked={blocked ?? (users.length > 0 ? t('inUse', { count: users.length }) : undefined)}
      onClick={() => removal.open(payload)}
    />
  );
  return (
    <Page
      title={t('title')}
      actions={
        <Button tone="primary" icon={<Plus size={16} />} blocked={blocked} onClick={() => setCreating(true)}>
          {t(`create.${kind}`)}
        </Button>
      }
      tabs={
        <Tabs
          label={t('title')}
          current={tab}
          tabs={[
            { key: 'secret', label: t('secrets'), href: routes.secrets(), count: secrets.length },
            { key: 'config', label: t('configs'), href: routes.configs(), count: configs.length },
            { key: 'sources', label: t('sources'), href: routes.secrets({ tab: 'sources' }) },
          ]}
        />
      }
    >
      {tab === 'sources' ? (
        <LazyBoundary fallback={<Loading />}>
          <SecretSources />
        </LazyBoundary>
      ) : (
        <div className="pt-3">
          <ListScreen
            isLoaded={isLoaded}
            list={list}
            label={t('filter')}
            empty={
              <Empty title={t(`empty.${kind}`)} command={`swarm ${kind} create NAME ./file`}>
                {t(`emptyText.${kind}`)}
              </Empty>
            }
          >
            <DataTable
              label={t(`${kind}s`)}
              columns={columns}
              rows={list.shown}
              rowKey={({ payload }) => payload.id}
              actions={(each) => (
                <>
                  <IconButton
                    label={t('rotateOf', { name: each.payload.spec.name })}
                    blocked={blocked}
                    onClick={() => setOpened({ dialog: 'rotate', id: each.payload.id })}
                  >
                    <RefreshCw size={14} />
                  </IconButton>
                  <IconButton
                    label={t('versionsOf', { name: each.payload.spec.name })}
                    onClick={() => setOpened({ dialog: 'versions', id: each.payload.id })}
                  >
                    <Layers size={14} />
                  </IconButton>
                  {removeButton(each)}
                </>
              )}
              keys={{
                r: ({ payload }) => {
                  if (blocked === undefined) {
                    setOpened({ dialog: 'rotate', id: payload.id });
                  }
                },
                v: ({ payload }) => setOpened({ dialog: 'versions', id: payload.id }),
              }}
              card={(each) => (
                <PayloadCard kind={kind} versioned={each} onRead={setReading}>
                  <Button
                    blocked={blocked}
                    onClick={() => setOpened({ dialog: 'rotate', id: each.payload.id })}
                  >
                    {t('rotate')}
                  </Button>
                  <Button onClick={() => setOpened({ dialog: 'versions', id: each.payload.id })}>
                    {t('versions')}
                  </Button>
                  <span className="ml-auto">{removeButton(each)}</span>
                </PayloadCard>
              )}
            />
          </ListScreen>
        </div>
      )}
      {isCreating ? <CreatePayload kind={kind} onClose={() => setCreating(false)} /> : null}
      {reading === undefined ? null : <ConfigDialog config={reading} onClose={() => setReading(undefined)} />}
      {versioned === undefined || opened?.dialog !== 'rotate' ? null : (
        <RotateDialog kind={kind} versioned={versioned} onClose={() => setOpened(undefined)} />
      )}
      {versioned === undefined || opened?.dialog !== 'versions' ? null : (
        <VersionsDialog kind={kind} versioned={versioned} onClose={() => setOpened(undefined)} />
      )}
      {removal.dialog}
    </Page>
  );
}
