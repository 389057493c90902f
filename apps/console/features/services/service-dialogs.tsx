'use client';

import { useRouter } from 'next/navigation';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { rollbackTarget } from '@skep/model/service-revisions';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { useWaitForRevision } from '../../live/live.tsx';
import type { ServiceRow } from '../../live/rows.ts';
import { isStaged, updateOrder } from '../../live/update-order.ts';
import { routes } from '../../navigation/routes.ts';
import { StepperField } from '../../ui/controls/field.tsx';
import { ActionDialog, type ActionDialogProps } from '../../ui/dialogs/action-dialog.tsx';
import { ImageField } from '../deploy/image-field.tsx';
import { useBlocked } from '../session/blocked.ts';
import { isServicePage } from './is-service-page.ts';
import { PlanSection, usePlan } from './plan-section.tsx';
import { PullDialog } from './pull-dialog.tsx';
import { RunDialog } from './run-dialog.tsx';
import { offerScaleUndo, sendScale } from './scale/scale-change.ts';

export type ServiceAction = 'scale' | 'image' | 'pull' | 'restart' | 'rollback' | 'run' | 'remove';

interface DialogProps {
  readonly service: ServiceRow;
  readonly onClose: () => void;
}

interface ServiceActionDialogProps extends Omit<ActionDialogProps, 'action'> {
  readonly command: string;
  /**
   * Required permission. It is checked here too, because a shortcut opens the dialog even if its button is disabled.
   */
  readonly permission: 'service.operate' | 'service.write';
  readonly act: () => Promise<{ readonly rev: number }>;
  readonly onDone?: () => void;
}

/** Shared frame of the service dialogs: description, plan, equivalent CLI command and confirm button. */
function ServiceActionDialog(props: ServiceActionDialogProps) {
  const { permission, act, onDone, onClose, ...dialog } = props;
  const waitForRevision = useWaitForRevision();
  const blocked = useBlocked(permission) ?? props.blocked;
  const action = useMutation(async () => {
    const { rev } = await act();
    await waitForRevision(rev);
    onClose();
    onDone?.();
  });
  return <ActionDialog {...dialog} isForm blocked={blocked} action={action} onClose={onClose} />;
}

function ScaleDialog({ service, onClose }: DialogProps) {
  const t = useTranslations('services');
  const current = service.spec.mode.type === 'replicated' ? service.spec.mode.replicas : 0;
  const [replicas, setReplicas] = useState(current);
  const { name } = service.spec;
  const change = { id: service.id, name, before: current, after: replicas, version: service.version };
  const request =
    replicas === current ? undefined : ({ kind: 'scale', service: service.id, replicas } as const);
  const planned = usePlan(request);
  return (
    <ServiceActionDialog
      permission="service.operate"
      onClose={onClose}
      title={t('scaleTitle', { name })}
      confirm={t('scaleTo', { replicas })}
      tone={replicas === 0 ? 'danger' : 'primary'}
      command={`swarm service scale ${name}=${String(replicas)}`}
      blocked={
        service.spec.mode.type !== 'replicated'
          ? t('notScalable')
          : replicas === current
            ? t('scaleSame', { replicas: current })
            : planned.pendingReason
      }
      act={() => sendScale(change)}
      onDone={() => {
        offerScaleUndo(change);
      }}
    >
      <StepperField
        label={t('replicas')}

        lessLabel={t('fewerReplicas')}
        moreLabel={t('moreReplicas')}
        value={replicas}
        onChange={setReplicas}
      />
      <PlanSection planned={planned} />
    </ServiceActionDialog>
  );
}

function withImage(service: ServiceRow, image: string): ServiceRow['spec'] {
  const { spec } = service;
  return { ...spec, task: { ...spec.task, container: { ...spec.task.container, image } } };
}

function ImageDialog({ service, onClose }: DialogProps) {
  const t = useTranslations('services');
  const current = service.spec.task.container.image.replace(/@.*$/, '');
  const [image, setImage] = useState(current);
  const { name } = service.spec;
  const isSame = image.trim() === '' || image.trim() === service.spec.task.container.image;
  const request = isSame
    ? undefined
    : ({ kind: 'service', service: service.id, spec: withImage(service, image.trim()) } as const);
  const planned = usePlan(request);
  return (
    <ServiceActionDialog
      permission="service.write"
      onClose={onClose}
      title={t('imageTitle', { name })}
      confirm={t('imageApply')}
      command={`swarm service update --image ${image.trim()} ${name}`}
      blocked={isSame ? t('imageSame') : planned.pendingReason}
      act={() =>
        call('patchService', {
          params: { service: service.id },
          query: { version: service.version },
          body: { task: { container: { image: image.trim() } } },
        })
      }
    >
      {/* The minimum height reserves space for the list of tags. */}
      <div className="min-h-52 space-y-4">
        <ImageField
          label={t('image')}
          hint={t('imageHint')}
          service={service.id}
          autoFocus
          value={image}
          onChange={setImage}
        />
        <PlanSection planned={planned} />
      </div>
    </ServiceActionDialog>
  );
}

function RestartDialog({ service, onClose }: DialogProps) {
  const t = useTranslations('services');
  const { name, update } = service.spec;
  return (
    <ServiceActionDialog
      permission="service.operate"
      onClose={onClose}
      title={t('restartTitle', { name })}
      description={
        isStaged(service.spec)
          ? t('restartStaged')
          : t('restartText', {
              count: update?.parallelism ?? 1,
              order: updateOrder(service, 'update'),
            })
      }
      confirm={t('restart')}
      command={`swarm service update --force ${name}`}
      act={() => call('restartService', { params: { service: service.id }, body: {} })}
    />
  );
}

function RollbackDialog({ service, onClose }: DialogProps) {
  const t = useTranslations('services');
  const { name } = service.spec;
  const target = rollbackTarget(service)?.spec;
  const request =
    target === undefined ? undefined : ({ kind: 'service', service: service.id, spec: target } as const);
  const planned = usePlan(request);
  return (
    <ServiceActionDialog
      permission="service.operate"
      onClose={onClose}
      title={t('rollbackTitle', { name })}
      description={t('rollbackText')}
      confirm={t('rollback')}
      command={`swarm service rollback ${name}`}
      blocked={target === undefined ? t('rollbackNone') : planned.pendingReason}
      act={() =>
        call('rollbackService', {
          params: { service: service.id },
          query: { version: service.version },
          body: {},
        })
      }
    >
      {target === undefined ? <p>{t('rollbackNone')}</p> : <PlanSection planned={planned} isRollback />}
    </ServiceActionDialog>
  );
}

function RemoveDialog({ service, onClose }: DialogProps) {
  const t = useTranslations('services');
  const router = useRouter();
  const { name } = service.spec;
  return (
    <ServiceActionDialog
      permission="service.write"
      onClose={onClose}
      title={t('removeTitle', { name })}
      description={t('removeText')}
      confirm={t('remove')}
      tone="danger"
      command={`swarm service rm ${name}`}
      act={() => call('removeService', { params: { service: service.id } })}
      onDone={() => {
        if (isServicePage(service, window.location)) {
          router.push(routes.overview());
        }
      }}
    />
  );
}

const DIALOGS = {
  scale: ScaleDialog,
  image: ImageDialog,
  pull: PullDialog,
  restart: RestartDialog,
  rollback: RollbackDialog,
  run: RunDialog,
  remove: RemoveDialog,
} as const;

export function ServiceDialog({ verb, ...props }: DialogProps & { readonly verb: ServiceAction }) {
  const Component = DIALOGS[verb];
  return <Component {...props} />;
}
