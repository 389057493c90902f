'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { PreviewsView } from '@skep/contract';

import { call, useSyncedCall } from '../../../api/call.ts';
import { usePolling } from '../../../api/use-polling.ts';
import { useMutation } from '../../../api/use-request.ts';
import { lazyDialog } from '../../../ui/browser/lazy.tsx';
import { Button } from '../../../ui/controls/button.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { RelTime } from '../../../ui/format/quantity.tsx';
import { Banner, Panel } from '../../../ui/layout/panel.tsx';
import { Pending } from '../../../ui/layout/states.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';
import type { PreviewSettings } from './preview-form.ts';
import { PreviewLine } from './preview-line.tsx';
import { PreviewPassword } from './preview-password.tsx';

const PreviewsDialog = lazyDialog(async () => (await import('./previews-dialog.tsx')).PreviewsDialog);

const POLL_MS = 3_000;

/** Panel with the previews of a Git stack and their settings. */
export function StackPreviews({ stack }: { readonly stack: string }) {
  const t = useTranslations('previews');
  const blocked = useBlocked('stack.write');
  const [isEditing, setEditing] = useState(false);
  const query = usePolling(stack, (signal) => call('listPreviews', { params: { stack }, signal }), POLL_MS);
  const { data: view, error, reload } = query;
  if (view === undefined) {
    return (
      <Panel title={t('title')} isFlush>
        <Pending query={query} errorTitle={t('failed')} rows={2} />
      </Panel>
    );
  }
  const { settings, items } = view;
  return (
    <Panel
      title={t('title')}
      isSpaced
      actions={
        <Button blocked={blocked} onClick={() => setEditing(true)}>
          {t(settings === null ? 'turnOn' : 'configure')}
        </Button>
      }
    >
      {settings === null ? (
        <p className="max-w-3xl text-muted">{t('off')}</p>
      ) : (
        <Status stack={stack} view={view} settings={settings} onChanged={reload} />
      )}
      {/* The dialog can change the password. */}
      {settings === null || isEditing ? null : <PreviewPassword stack={stack} settings={settings} />}
      <InlineProblem error={error} />
      {items.length === 0 ? null : (
        <ul aria-label={t('title')}>
          {items.map((item) => (
            <PreviewLine key={item.name} stack={stack} item={item} settings={settings} onChanged={reload} />
          ))}
        </ul>
      )}
      {isEditing ? (
        <PreviewsDialog
          stack={stack}
          settings={settings}
          onSaved={reload}
          onClose={() => setEditing(false)}
        />
      ) : null}
    </Panel>
  );
}

interface StatusProps {
  readonly stack: string;
  readonly view: PreviewsView;
  readonly settings: PreviewSettings;
  readonly onChanged: () => void;
}

function Status({ stack, view: { items, checkedAtMs, error }, settings, onChanged }: StatusProps) {
  const t = useTranslations('previews');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('stack.write');
  const check = useMutation(() => syncedCall('syncPreviews', { params: { stack } }).finally(onChanged));
  const removal = useConfirmation(() => ({
    title: t('offTitle', { name: stack }),
    text: t('offText'),
    confirm: t('confirmOff'),
    command: `swarm preview disable ${stack}`,
    ...(items.length > 0 && { typeName: stack }),
    act: async () => {
      await syncedCall('disablePreviews', { params: { stack } });
      onChanged();
    },
  }));
  return (
    <>
      <div className="flex flex-wrap items-center gap-2">
        <p className="min-w-0 flex-1 basis-72 wrap-anywhere text-muted">
          {t.rich('summary', {
            domain: settings.domain,
            project: settings.project,
            code: (chunks) => <code className="text-text">{chunks}</code>,
          })}{' '}
          {checkedAtMs === undefined
            ? null
            : t.rich('checked', { time: () => <RelTime atMs={checkedAtMs} /> })}
        </p>
        <Button blocked={blocked} busy={check.isBusy} onClick={() => void check.run()}>
          {t('checkNow')}
        </Button>
        <Button tone="danger" blocked={blocked} onClick={() => removal.open()}>
          {t('turnOff')}
        </Button>
      </div>
      {error === undefined ? null : (
        <Banner tone="warn">
          <p className="wrap-anywhere">{t('serverError', { error })}</p>
        </Banner>
      )}
      <InlineProblem error={check.error} />
      {items.length === 0 ? <p>{t(settings.pullRequests ? 'empty' : 'emptyBranches')}</p> : null}
      {removal.dialog}
    </>
  );
}
