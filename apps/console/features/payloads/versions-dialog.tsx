'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { ServiceLink } from '../../components/cluster/entity-links.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import { ConfigCompare } from './config-compare.tsx';
import { CloseRotation, RotationSteps, useRotation } from './rotation-steps.tsx';
import { SecretCompare } from './secret-compare.tsx';
import type { PayloadKind, VersionedPayload } from './versions.ts';

const NONE: readonly string[] = [];

interface VersionsDialogProps {
  readonly kind: PayloadKind;
  readonly versioned: VersionedPayload;
  readonly onClose: () => void;
}

/** Dialog that lists all versions with their services, and removes unused ones. */
export function VersionsDialog({ kind, versioned, onClose }: VersionsDialogProps) {
  const t = useTranslations('payloads');
  const c = useTranslations('common');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked(kind === 'secret' ? 'secret.write' : 'config.write');
  const write = useBlocked('service.write');
  const [moving, setMoving] = useState<readonly string[]>();
  const [isComparing, setComparing] = useState(false);
  const rotation = useRotation({ kind, newestId: versioned.payload.id, services: moving ?? NONE });
  const outdated = [...new Set(versioned.former.flatMap(({ users }) => users.map(({ id }) => id)))];
  const removal = useMutation(async (id: string) => {
    await (kind === 'secret'
      ? syncedCall('removeSecret', { params: { secret: id } })
      : syncedCall('removeConfig', { params: { config: id } }));
  });
  return (
    <Dialog
      onClose={onClose}
      width="wide"
      title={t('versionsTitle', { name: versioned.payload.spec.name })}
      description={t('versionsText')}
      isModal={rotation.isInProgress}
      footer={<CloseRotation rotation={rotation} onClose={onClose} />}
    >
      <div className="space-y-4">
        <ul className="divide-y divide-line/60 border-y border-line">
          {[versioned, ...versioned.former].map(({ payload, users }, at) => (
            <li key={payload.id} className="flex flex-wrap items-center gap-x-4 gap-y-1 py-2">
              <code className="font-semibold">{payload.spec.name}</code>
              <span className="text-xs text-muted">
                <RelTime atMs={payload.createdAtMs} />
              </span>
              <span className="flex min-w-0 flex-1 flex-wrap gap-2">
                {users.length === 0 ? <span className="text-muted">{t('unused')}</span> : null}
                {users.map(({ id, spec }) =>
                  rotation.isInProgress ? (
                    <span key={id}>{spec.name}</span>
                  ) : (
                    <ServiceLink key={id} name={spec.name} className="font-normal!" />
                  ),
                )}
              </span>
              {at === 0 ? (
                <span className="text-ok">{t('newest')}</span>
              ) : (
                <Button
                  tone="danger"
                  aria-label={t('removeOf', { name: payload.spec.name })}
                  busy={removal.isBusy}
                  blocked={blocked ?? (users.length > 0 ? t('inUse', { count: users.length }) : undefined)}
                  onClick={() => void removal.run(payload.id)}
                >
                  {c('remove')}
                </Button>
              )}
            </li>
          ))}
        </ul>
        <InlineProblem error={removal.error} />
        {moving === undefined ? null : <RotationSteps rotation={rotation} />}
        {moving !== undefined || outdated.length === 0 ? null : (
          <Button
            blocked={blocked ?? write}
            onClick={() => {
              setMoving(outdated);
            }}
          >
            {t('updateAll', { count: outdated.length })}
          </Button>
        )}
        {isComparing && kind === 'config' ? <ConfigCompare versioned={versioned} /> : null}
        {isComparing && kind === 'secret' ? <SecretCompare versioned={versioned} /> : null}
        {isComparing || (kind === 'config' && versioned.former.length === 0) ? null : (
          <Button
            onClick={() => {
              setComparing(true);
            }}
          >
            {t('compareWith')}
          </Button>
        )}
      </div>
    </Dialog>
  );
}
