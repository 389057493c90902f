'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call, useSyncedCall } from '../../api/call.ts';
import { useMutation, useQuery } from '../../api/use-request.ts';
import { PlanPanel } from '../../components/changes/plan-panel.tsx';
import { isSameData, textOfBase64, toBase64 } from '../../edit/files/base64.ts';
import { useSummaries } from '../../live/live.tsx';
import { stackOf } from '../../live/rows.ts';
import { Checkbox } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { toggleSelection } from '../../ui/table/selection.ts';
import { PayloadValueFields, usePayloadValue } from './payload-value.tsx';
import { CloseRotation, RotationSteps, useRotation, type RotationOptions } from './rotation-steps.tsx';
import { allUsers, planRotation, type PayloadKind, type VersionedPayload } from './versions.ts';

interface RotateDialogProps {
  readonly kind: PayloadKind;
  readonly versioned: VersionedPayload;
  readonly onClose: () => void;
}

/** Dialog that rotates a secret or config and then shows the service updates. A config starts with its current text. */
export function RotateDialog(props: RotateDialogProps) {
  const { kind, versioned, onClose } = props;
  const t = useTranslations('payloads');
  const { data, error } = useQuery(kind === 'config' ? versioned.payload.id : undefined, (signal) =>
    call('getConfig', { params: { config: versioned.payload.id }, signal }),
  );
  if (kind === 'config' && data === undefined && error === undefined) {
    return (
      <Dialog onClose={onClose} title={t('rotateTitle', { name: versioned.payload.spec.name })}>
        <Loading rows={4} />
      </Dialog>
    );
  }
  return <RotateForm {...props} currentData={data?.data} error={error} />;
}

interface RotateFormProps extends RotateDialogProps {
  /** The config's current value in base64. Secrets cannot be read. */
  readonly currentData: string | undefined;
  /** Error from reading the config. */
  readonly error: unknown;
}

function RotateForm({ kind, versioned, onClose, currentData, error }: RotateFormProps) {
  const t = useTranslations('payloads');
  const { name, labels } = versioned.payload.spec;
  // Snapshot, because the entry's users change with the first update.
  const [users] = useState(() => allUsers(versioned));
  const [excluded, setExcluded] = useState<ReadonlySet<string>>(new Set());
  const [newestId, setNewestId] = useState<string>();
  const text = currentData === undefined ? undefined : textOfBase64(currentData);
  const initial = text ?? '';
  const value = usePayloadValue(kind, initial);
  const syncedCall = useSyncedCall();
  const summaries = useSummaries();
  const selected = users.filter(({ id }) => !excluded.has(id));
  const stack = stackOf(labels);
  const action = useMutation(async () => {
    const body = { data: toBase64(value.bytes) };
    const { item } =
      kind === 'secret'
        ? await syncedCall('rotateSecret', { params: { secret: versioned.payload.id }, body })
        : await syncedCall('rotateConfig', { params: { config: versioned.payload.id }, body });
    value.setText(initial);
    value.setFile(undefined);
    setNewestId(item.id);
  });
  const tasksOf = (id: string) => summaries.find(({ service }) => service.id === id)?.summary.desired ?? 0;
  const plan = planRotation(
    kind,
    name,
    selected.map(({ id, spec }) => ({ name: spec.name, tasks: tasksOf(id) })),
  );
  if (newestId !== undefined) {
    const services = selected.map(({ id }) => id);
    return (
      <RotationProgress kind={kind} name={name} newestId={newestId} services={services} onClose={onClose} />
    );
  }
  const isSame = currentData !== undefined && (!value.isDirty || isSameData(value.bytes, currentData));
  return (
    <ActionDialog
      isDirty={value.isDirty}
      title={t('rotateTitle', { name })}
      description={t('rotateText')}
      confirm={t('rotateApply', { count: selected.length })}
      blocked={value.bytes.length === 0 ? t('valueEmpty') : isSame ? t('valueSame') : undefined}
      action={action}
      command={`swarm ${kind} rotate ${name} ./file`}
      onClose={onClose}
    >
      {kind === 'config' && text === undefined ? (
        <p>
          {currentData === undefined ? t('loadFailed') : t('binary')} {t('replacesAll')}
        </p>
      ) : null}
      <InlineProblem error={error} />
      <PayloadValueFields kind={kind} value={value} />
      {users.length === 0 ? null : (
        <fieldset className="space-y-1.5">
          <legend className="mb-1 font-medium">{t('rotateServices')}</legend>
          {users.map(({ id, spec }) => (
            <Checkbox
              key={id}
              label={spec.name}
              checked={!excluded.has(id)}
              onChange={() => setExcluded(toggleSelection(excluded, id))}
            />
          ))}
        </fieldset>
      )}
      <section className="rounded-sm border border-line bg-bg px-3 py-2">
        <PlanPanel plan={plan} />
      </section>
      {stack === undefined || kind === 'secret' ? null : (
        <p className="text-muted">{t('rotateStack', { stack })}</p>
      )}
    </ActionDialog>
  );
}

interface RotationProgressProps extends RotationOptions {
  readonly name: string;
  readonly onClose: () => void;
}

/** Shows the service updates after the new value is stored. It stays open until they finish or the user stops them. */
function RotationProgress({ kind, name, newestId, services, onClose }: RotationProgressProps) {
  const t = useTranslations('payloads');
  const rotation = useRotation({ kind, newestId, services });
  return (
    <Dialog
      onClose={onClose}
      isModal={rotation.isInProgress}
      title={t('rotateTitle', { name })}
      description={services.length === 0 ? t('rotated') : t('rotatedText')}
      footer={<CloseRotation rotation={rotation} onClose={onClose} />}
    >
      <RotationSteps rotation={rotation} />
    </Dialog>
  );
}
