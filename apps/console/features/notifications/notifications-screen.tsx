'use client';

import { Pencil, Plus } from 'lucide-react';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { NotificationChannelView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation, useQuery } from '../../api/use-request.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button, IconButton, RemoveButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { Empty, QueryFrame } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { useBlocked } from '../session/blocked.ts';
import { HeartbeatPanel } from './heartbeat-panel.tsx';
import { SilencesPanel } from './silences-panel.tsx';

const ChannelDialog = lazyDialog(async () => (await import('./channel-dialog.tsx')).ChannelDialog);

const FAILING = { family: 'bad', glyph: 'failed', label: 'outcome.failed' } as const;

/** Page that lists the notification channels with their delivery status. */
export function NotificationsScreen() {
  const t = useTranslations('notifications');
  const query = useQuery('channels', (signal) => call('listNotificationChannels', { signal }));
  const blocked = useBlocked('cluster.write');
  const [editing, setEditing] = useState<{ readonly channel?: NotificationChannelView }>();
  const [tested, setTested] = useState<string>();
  const test = useMutation(async (channel: string) => {
    setTested(undefined);
    try {
      await call('testNotificationChannel', { params: { channel } });
      setTested(channel);
    } finally {
      // The list also shows the result of the delivery.
      query.reload();
    }
  });
  const columns = useColumns();
  const channels = query.data?.items ?? [];
  const removal = useConfirmation((target: NotificationChannelView) => ({
    title: t('removeTitle', { name: target.name }),
    text: t('removeText'),
    command: `swarm notification rm ${target.name}`,
    act: async () => {
      await call('removeNotificationChannel', { params: { channel: target.name } });
      query.reload();
    },
  }));
  const rowActions = (channel: NotificationChannelView) => (
    <>
      <Button
        aria-label={t('testOf', { name: channel.name })}
        blocked={blocked}
        busy={test.isBusy}
        onClick={() => void test.run(channel.name)}
      >
        {t('test')}
      </Button>
      <IconButton
        label={t('editOf', { name: channel.name })}
        blocked={blocked}
        onClick={() => setEditing({ channel })}
      >
        <Pencil size={14} />
      </IconButton>
      <RemoveButton
        label={t('removeOf', { name: channel.name })}
        blocked={blocked}
        onClick={() => removal.open(channel)}
      />
    </>
  );
  return (
    <Page
      title={t('title')}
      actions={
        <Button tone="primary" icon={<Plus size={16} />} blocked={blocked} onClick={() => setEditing({})}>
          {t('add')}
        </Button>
      }
    >
      <QueryFrame
        query={query}
        errorTitle={t('failed')}
        rows={3}
        isEmpty={channels.length === 0}
        empty={
          <Empty title={t('empty')} command="swarm notification set --webhook slack team">
            {t('emptyText')}
          </Empty>
        }
      >
        <p className="px-4 py-3 text-muted sm:px-6">{t('text')}</p>
        <div aria-live="polite" className="px-4 sm:px-6">
          <InlineProblem error={test.error} padding="pb-3" />
          {tested === undefined ? null : (
            <div className="pb-3">
              <Banner tone="ok">{t('tested', { name: tested })}</Banner>
            </div>
          )}
        </div>
        <DataTable
          label={t('title')}
          columns={columns}
          rows={channels}
          rowKey={({ name }) => name}
          actions={rowActions}
          note={({ error }) => (error === undefined ? null : <span className="text-muted">└ {error}</span>)}
          card={(channel) => (
            <div className="flex flex-wrap items-center gap-2">
              <div className="min-w-0 flex-1">
                <p className="font-medium break-all">{channel.name}</p>
                <p className="text-xs break-all text-muted">
                  <Destination channel={channel} />
                </p>
                <p className="text-xs">
                  <DeliveryStatus channel={channel} />
                </p>
                {channel.error === undefined ? null : (
                  <p className="text-xs break-words text-muted">{channel.error}</p>
                )}
              </div>
              {rowActions(channel)}
            </div>
          )}
        />
      </QueryFrame>
      <div className="grid grid-cols-1 items-start gap-4 p-4 sm:px-6 lg:grid-cols-2">
        <SilencesPanel />
        <HeartbeatPanel />
      </div>
      {editing !== undefined ? (
        <ChannelDialog
          channel={editing.channel}
          names={channels.map(({ name }) => name)}
          onClose={() => setEditing(undefined)}
          onSaved={query.reload}
        />
      ) : null}
      {removal.dialog}
    </Page>
  );
}

function Destination({ channel: { destination } }: { readonly channel: NotificationChannelView }) {
  const t = useTranslations('notifications');
  return destination.type === 'email'
    ? destination.to.join(', ')
    : t('webhookAt', { host: destination.host });
}

function DeliveryStatus({ channel }: { readonly channel: NotificationChannelView }) {
  const t = useTranslations('notifications');
  const { error, sentAtMs, waiting } = channel;
  if (error !== undefined) {
    return (
      <span>
        <StateBadge state={FAILING} />
        {waiting > 0 ? <span className="text-muted"> · {t('waiting', { count: waiting })}</span> : null}
      </span>
    );
  }
  return (
    <span className="text-muted">
      {sentAtMs === undefined
        ? t('neverSent')
        : t.rich('lastDelivered', { age: () => <RelTime atMs={sentAtMs} /> })}
    </span>
  );
}

function useColumns(): readonly Column<NotificationChannelView>[] {
  const t = useTranslations('notifications');
  return useMemo(
    () => [
      {
        key: 'name',
        header: t('name'),
        width: '160px',
        cell: ({ name }) => <span className="font-medium">{name}</span>,
        sort: ({ name }) => name,
      },
      { key: 'to', header: t('destination'), cell: (channel) => <Destination channel={channel} /> },
      {
        key: 'least',
        header: t('minSeverity'),
        width: '220px',
        hideBelow: 'md',
        cell: ({ minSeverity }) => <span className="text-muted">{t(`severities.${minSeverity}`)}</span>,
      },
      { key: 'state', header: t('state'), cell: (channel) => <DeliveryStatus channel={channel} /> },
    ],
    [t],
  );
}
