'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { AuditDestinationView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { useMutation, useQuery } from '../../api/use-request.ts';
import { Button, RemoveButton } from '../../ui/controls/button.tsx';
import { Drawer } from '../../ui/dialogs/drawer.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { Banner, Panel } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import { DestinationDialog, RetentionDialog } from './audit-settings-dialogs.tsx';

const POLL_INTERVAL_MS = 3_000;

/** Shows the retention of the audit log, and the destinations to which it is forwarded. */
export function AuditSettings({ onClose }: { readonly onClose: () => void }) {
  const t = useTranslations('auditLog');
  return (
    <Drawer title={t('settings')} onClose={onClose}>
      <div className="space-y-4 p-4">
        <Retention />
        <Forwarding />
      </div>
    </Drawer>
  );
}

function Retention() {
  const t = useTranslations('auditLog');
  const { data, error, reload } = useQuery('audit settings', (signal) =>
    call('getAuditSettings', { signal }),
  );
  const blocked = useBlocked('cluster.write');
  const [isEditing, setEditing] = useState(false);
  const edit = (
    <Button blocked={blocked} onClick={() => setEditing(true)}>
      {t('editRetention')}
    </Button>
  );
  return (
    <Panel title={t('retention')} actions={data === undefined ? null : edit} isSpaced>
      <InlineProblem error={error} />
      {data === undefined ? null : (
        <p>{data.retentionDays === null ? t('keptForever') : t('keptDays', { days: data.retentionDays })}</p>
      )}
      {isEditing ? (
        <RetentionDialog
          days={data?.retentionDays ?? null}
          onSaved={reload}
          onClose={() => setEditing(false)}
        />
      ) : null}
    </Panel>
  );
}

function Forwarding() {
  const t = useTranslations('auditLog');
  const { data, error, reload } = usePolling(
    'audit destinations',
    (signal) => call('listAuditDestinations', { signal }),
    POLL_INTERVAL_MS,
  );
  const blocked = useBlocked('cluster.write');
  const [edited, setEdited] = useState<AuditDestinationView | 'new'>();
  const add = (
    <Button blocked={blocked} onClick={() => setEdited('new')}>
      {t('addDestination')}
    </Button>
  );
  return (
    <Panel title={t('forwarding')} actions={add} isSpaced>
      <p className="text-muted">{t(data?.items.length === 0 ? 'noDestinations' : 'forwardingText')}</p>
      <InlineProblem error={error} />
      {data?.items.map((destination) => (
        <Destination
          key={destination.name}
          destination={destination}
          onEdit={() => setEdited(destination)}
          onChanged={reload}
        />
      ))}
      {edited === undefined ? null : (
        <DestinationDialog
          destination={edited === 'new' ? undefined : edited}
          names={data?.items.map(({ name }) => name) ?? []}
          onSaved={reload}
          onClose={() => setEdited(undefined)}
        />
      )}
    </Panel>
  );
}

interface DestinationProps {
  readonly destination: AuditDestinationView;
  readonly onEdit: () => void;
  readonly onChanged: () => void;
}

function Destination({ destination, onEdit, onChanged }: DestinationProps) {
  const t = useTranslations('auditLog');
  const { name, protocol, host, pending = 0, sentAtMs, error, lost } = destination;
  const params = { destination: name };
  const blocked = useBlocked('cluster.write');
  const test = useMutation(() => call('testAuditDestination', { params }).finally(onChanged));
  const removal = useConfirmation(() => ({
    title: t('remove', { name }),
    text: t('removeText', { host }),
    command: `swarm audit forward rm ${name}`,
    act: async () => {
      await call('removeAuditDestination', { params });
      onChanged();
    },
  }));
  return (
    <div role="group" aria-label={name} className="space-y-2 border-t border-line pt-3">
      <div className="flex flex-wrap items-center gap-2">
        <div className="min-w-0 flex-1">
          <p className="font-medium break-words">{name}</p>
          <p className="text-xs break-words text-muted">{`${protocol} ${host}`}</p>
          {sentAtMs === undefined ? null : (
            <p className="text-xs text-muted">
              {t.rich('lastSent', { age: () => <RelTime atMs={sentAtMs} /> })}
            </p>
          )}
          {pending > 0 ? <p className="text-xs text-muted">{t('pending', { count: pending })}</p> : null}
        </div>
        <Button blocked={blocked} busy={test.isBusy} onClick={() => void test.run()}>
          {t('test')}
        </Button>
        <Button blocked={blocked} onClick={onEdit}>
          {t('edit')}
        </Button>
        <RemoveButton label={t('remove', { name })} blocked={blocked} onClick={() => removal.open()} />
      </div>
      {error === undefined ? (
        <InlineProblem error={test.error} />
      ) : (
        <Banner tone="bad">{t('failed', { error })}</Banner>
      )}
      {lost === undefined ? null : <Banner tone="warn">{t('lost', { count: lost.count })}</Banner>}
      {removal.dialog}
    </div>
  );
}
