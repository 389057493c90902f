'use client';

import { useRef, useState, type ReactNode, type Ref } from 'react';
import { useTranslations } from 'use-intl';

import { principalName } from '@skep/reasons';

import { call, useSyncedCall } from '../../../api/call.ts';
import { useMutation, useQuery } from '../../../api/use-request.ts';
import type { ServiceRow } from '../../../live/rows.ts';
import { lazyDialog } from '../../../ui/browser/lazy.tsx';
import { Button } from '../../../ui/controls/button.tsx';
import { CopyField } from '../../../ui/controls/copy.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { RelTime, useDuration } from '../../../ui/format/quantity.tsx';
import { Banner, Panel } from '../../../ui/layout/panel.tsx';
import { Pending } from '../../../ui/layout/states.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { watchIntervalMs, watchIntervalOf, watchOptionsOf, watchPatch } from './image-watch.ts';

const WatchDialog = lazyDialog(async () => (await import('./watch-dialog.tsx')).WatchDialog);

interface ServiceProps {
  readonly service: ServiceRow;
}

/** Panel with the two triggers that update a service to a new digest: the image watch and the webhook. */
export function ServiceRedeploy({ service }: ServiceProps) {
  const t = useTranslations('redeploy');
  return (
    <Panel title={t('title')} isFlush>
      <div className="divide-y divide-line/60">
        <ImageWatch service={service} />
        <Webhook service={service} />
      </div>
    </Panel>
  );
}

interface TriggerProps {
  readonly title: string;
  readonly text: string;
  /** The section takes the focus when the focused button disappears. */
  readonly ref: Ref<HTMLDivElement>;
  readonly actions: ReactNode;
  readonly children: ReactNode;
}

function Trigger({ title, text, ref, actions, children }: TriggerProps) {
  return (
    <div ref={ref} tabIndex={-1} role="group" aria-label={title} className="space-y-2 px-4 py-3 outline-none">
      <div className="flex flex-wrap items-center gap-2">
        <h3 className="flex-1 font-medium whitespace-nowrap">{title}</h3>
        {actions}
      </div>
      <p className="text-muted">{text}</p>
      {children}
    </div>
  );
}

function ImageWatch({ service }: ServiceProps) {
  const t = useTranslations('redeploy');
  const duration = useDuration();
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('service.write');
  const [isEditing, setEditing] = useState(false);
  const interval = watchIntervalOf(service.spec.labels);
  const intervalMs = interval === undefined ? undefined : watchIntervalMs(interval);
  const { range, isNotifyOnly } = watchOptionsOf(service.spec.labels);
  const available = service.redeploy?.availableImage?.image;
  const update = useConfirmation(() => ({
    title: t('deployTitle', { name: service.spec.name }),
    text: t('deployText', { image: available ?? '' }),
    confirm: t('deploy'),
    command: `swarm service update --image ${available ?? ''} ${service.spec.name}`,
    act: async () => {
      const body = { task: { container: { image: available } } };
      await syncedCall('patchService', { params: { service: service.id }, body });
    },
  }));
  const section = useRef<HTMLDivElement>(null);
  const stop = useMutation(async () => {
    await syncedCall('patchService', { params: { service: service.id }, body: watchPatch(undefined) });
    section.current?.focus();
  });
  return (
    <Trigger
      ref={section}
      title={t('watch')}
      text={
        intervalMs === undefined
          ? t('watchOff')
          : t(range === '' ? 'watchOn' : 'watchRange', {
              period: duration(intervalMs),
              range,
              action: isNotifyOnly ? 'notify' : 'deploy',
            })
      }
      actions={
        <>
          <Button blocked={blocked} onClick={() => setEditing(true)}>
            {t(interval === undefined ? 'turnOn' : 'changeInterval')}
          </Button>
          {interval === undefined ? null : (
            <Button busy={stop.isBusy} blocked={blocked} onClick={() => void stop.run()}>
              {t('turnOff')}
            </Button>
          )}
        </>
      }
    >
      <InlineProblem error={stop.error} />
      {available === undefined || available === service.spec.task.container.image ? null : (
        <div className="flex flex-wrap items-center gap-2">
          <p className="min-w-0 flex-1 break-all">
            {t('available', { image: available.replace(/(@sha256:\w{12})\w+/, '$1') })}
          </p>
          <Button blocked={blocked} onClick={() => update.open()}>
            {t('deployImage')}
          </Button>
        </div>
      )}
      {update.dialog}
      {isEditing ? <WatchDialog service={service} onClose={() => setEditing(false)} /> : null}
    </Trigger>
  );
}

/** The secret exists only in this component's state, after the user has created or rotated it. */
function Webhook({ service: { id, spec, webhookId } }: ServiceProps) {
  const t = useTranslations('redeploy');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('service.write');
  const params = { service: id };
  const [created, setCreated] = useState<{ readonly url: string; readonly secret: string }>();
  const creation = useMutation(async () => {
    setCreated((await syncedCall('createServiceWebhook', { params })).webhook);
  });
  const rotation = useConfirmation(() => ({
    title: t('rotateTitle', { name: spec.name }),
    text: t('rotateText'),
    confirm: t('rotate'),
    command: `swarm service webhook rotate ${spec.name}`,
    act: async () => setCreated((await syncedCall('rotateServiceWebhook', { params })).webhook),
  }));
  const removal = useConfirmation(() => ({
    title: t('removeTitle', { name: spec.name }),
    text: t('removeText'),
    command: `swarm service webhook rm ${spec.name}`,
    act: async () => {
      await syncedCall('removeServiceWebhook', { params });
      setCreated(undefined);
    },
  }));
  const section = useRef<HTMLDivElement>(null);
  const hideSecret = () => {
    setCreated(undefined);
    section.current?.focus();
  };
  const exists = webhookId !== undefined;
  return (
    <Trigger
      ref={section}
      title={t('webhook')}
      text={t('webhookText')}
      actions={
        <>
          <Button
            busy={creation.isBusy}
            blocked={blocked}
            onClick={() => (exists ? rotation.open() : void creation.run())}
          >
            {t(exists ? 'rotate' : 'create')}
          </Button>
          {exists ? (
            <Button tone="danger" blocked={blocked} onClick={() => removal.open()}>
              {t('remove')}
            </Button>
          ) : null}
        </>
      }
    >
      <InlineProblem error={creation.error} />
      {exists ? <WebhookDetails serviceId={id} webhookId={webhookId} /> : null}
      {exists && created !== undefined ? (
        <>
          <Banner tone="warn" role="status">
            {t('once')}
          </Banner>
          <CopyField hasVisibleLabel label={t('secret')} text={created.secret} />
          <CopyField
            hasVisibleLabel
            label={t('example')}
            text={`curl --fail-with-body -X POST -H "Authorization: Bearer $SECRET" ${created.url}`}
          />
          <Button onClick={hideSecret}>{t('hideSecret')}</Button>
        </>
      ) : null}
      {rotation.dialog}
      {removal.dialog}
    </Trigger>
  );
}

function WebhookDetails({
  serviceId,
  webhookId,
}: {
  readonly serviceId: string;
  readonly webhookId: string;
}) {
  const t = useTranslations('redeploy');
  const query = useQuery(webhookId, (signal) =>
    call('getServiceWebhook', { params: { service: serviceId }, signal }),
  );
  if (query.data === undefined || query.error !== undefined) {
    return <Pending query={query} errorTitle={t('failed')} rows={1} />;
  }
  const { url, setBy, setAtMs } = query.data;
  return (
    <>
      <CopyField hasVisibleLabel label={t('url')} text={url} />
      <p className="text-xs text-muted">
        {t.rich('owner', { name: principalName(setBy), time: () => <RelTime atMs={setAtMs} /> })}
      </p>
    </>
  );
}
