'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { isNodeLocal, isPluginDriver } from '@skep/model/volume-storage';

import { call } from '../../api/call.ts';
import { TargetNode, withFlags } from '../../components/cluster/transfer-fields.tsx';
import { useRows } from '../../live/live.tsx';
import { Checkbox } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { ConfirmRemoval } from '../../ui/dialogs/confirm-removal.tsx';
import { useBytesText } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { boundServices } from './copies.ts';
import { CopyActionDialog, type CopyDialogProps } from './copy-action-dialog.tsx';
import { CopyWarning } from './copy-cells.tsx';
import { RestoreDialog } from './restore-dialog.tsx';

export type CopyActionKind = 'move' | 'use' | 'restore' | 'startEmpty' | 'remove' | 'forget';

function MoveDialog(props: CopyDialogProps) {
  const t = useTranslations('storage');
  const { name, node, nodeId, placement } = props.copy;
  const [to, setTo] = useState('');
  const [replace, setReplace] = useState(false);
  const services = boundServices(placement);
  const isPinned = useRows('services').some(
    ({ spec }) =>
      services.includes(spec.name) &&
      spec.task.placement?.constraints?.some((rule) =>
        [node, nodeId].includes(rule.split('==')[1]?.trim() ?? ''),
      ) === true,
  );
  return (
    <CopyActionDialog
      {...props}
      verb="move"
      description={placement?.standbys === undefined ? undefined : t('texts.switchOver')}
      isDestructive={replace}
      command={withFlags(`swarm volume move ${name}`, { from: node, to, replace })}
      act={() =>
        call('moveVolume', { body: { volume: name, from: nodeId, replace, ...(to === '' ? {} : { to }) } })
      }
    >
      {services.length === 0 ? null : (
        <p>{t('movesServices', { count: services.length, list: services.join(', ') })}</p>
      )}
      {isPinned ? <Banner tone="warn">{t('pinned', { node })}</Banner> : null}
      <TargetNode value={to} onChange={setTo} exceptId={nodeId} />
      <Checkbox
        label={t('replace')}
        hint={t('replaceOnMove')}
        path="replace"
        checked={replace}
        onChange={setReplace}
      />
    </CopyActionDialog>
  );
}

function UseDialog(props: CopyDialogProps) {
  const t = useTranslations('storage');
  const { copy, others } = props;
  const { name, node, nodeId, placement } = copy;
  const slots = new Map(
    others
      .flatMap(({ users }) => users)
      .filter(({ serviceId, slot }) => serviceId !== undefined && slot > 0)
      .map(({ service, slot }) => [`${service}.${String(slot)}`, { service, slot }]),
  );
  const [selected, setSelected] = useState('');
  const user = slots.get(selected);
  return (
    <CopyActionDialog
      {...props}
      verb="use"
      command={withFlags(`swarm volume use ${name}`, {
        node,
        service: user?.service ?? '',
        slot: String(user?.slot ?? ''),
      })}
      act={() => call('useVolume', { body: { volume: name, node: nodeId, ...user } })}
    >
      <CopyWarning copy={copy} />
      {placement?.hasData === false ? <Banner tone="warn">{t('emptyCopy')}</Banner> : null}
      {slots.size === 0 ? null : (
        <SelectField
          label={t('bind')}
          path="service slot"
          value={selected}
          values={['', ...slots.keys()]}
          name={(value) => (value === '' ? t('allServices') : value)}
          onChange={setSelected}
        />
      )}
    </CopyActionDialog>
  );
}

function StartEmptyDialog(props: CopyDialogProps) {
  const { name, node, nodeId } = props.copy;
  return (
    <CopyActionDialog
      {...props}
      verb="startEmpty"
      isDestructive
      command={withFlags(`swarm volume use ${name}`, { node, empty: true })}
      act={() => call('useVolume', { body: { volume: name, node: nodeId, allowEmpty: true } })}
    >
      <CopyWarning copy={props.copy} />
    </CopyActionDialog>
  );
}

function RemovalWarnings({ copy, others }: Pick<CopyDialogProps, 'copy' | 'others'>) {
  const t = useTranslations('storage');
  const services = boundServices(copy.placement);
  const backup = copy.placement?.lastBackup;
  const standbys = copy.placement?.standbys?.map(({ node }) => node) ?? [];
  const isCurrent =
    copy.placement !== undefined && isNodeLocal(copy.placement) && copy.placement.state !== 'stale';
  return (
    <>
      {services.length === 0 ? null : (
        <Banner tone="bad">{t('boundWarning', { count: services.length, list: services.join(', ') })}</Banner>
      )}
      {standbys.length === 0 ? null : (
        <Banner tone="bad">{t('standbysDeleted', { list: standbys.join(', ') })}</Banner>
      )}
      {copy.placement?.isOnlyCopy === true ? (
        <Banner tone={backup === undefined ? 'bad' : 'warn'}>
          {backup === undefined ? t('onlyCopy') : t('onlyCopyWithBackup', { at: backup.atMs })}
        </Banner>
      ) : isCurrent && others.length > 0 ? (
        <Banner tone="warn">{t('severalCopies')}</Banner>
      ) : null}
    </>
  );
}

function RemoveDialog({ copy, others, onClose, onDone }: CopyDialogProps) {
  const t = useTranslations('volumes');
  const bytes = useBytesText();
  const { name, node, nodeId, host } = copy;
  return (
    <ConfirmRemoval
      title={t('removeTitle', { name, node })}
      text={
        host !== undefined && isPluginDriver(host.driver)
          ? t('removeFromPlugin', { driver: host.driver })
          : host?.sizeBytes === undefined
            ? t('removeUnmeasured')
            : t('removeText', { size: bytes(host.sizeBytes) })
      }
      typeName={name}
      command={`swarm volume rm ${name} --node ${node}`}
      onClose={onClose}
      act={async () => {
        // The confirmation covers a risk only if the dialog has shown it.
        const force =
          boundServices(copy.placement).length > 0 ||
          copy.placement?.isOnlyCopy === true ||
          isPluginDriver(host?.driver);
        await call('removeVolume', { params: { volume: name }, query: { node: nodeId, force } });
        onDone();
      }}
    >
      <RemovalWarnings copy={copy} others={others} />
    </ConfirmRemoval>
  );
}

function ForgetDialog({ copy, others, onClose, onDone }: CopyDialogProps) {
  const t = useTranslations('storage');
  const { name, node, nodeId } = copy;
  return (
    <ConfirmRemoval
      title={t('titles.forget', { name, node })}
      text={t('texts.forget')}
      typeName={name}
      confirm={t('verbs.forget')}
      command={`swarm volume rm ${name} --node ${node} --force`}
      onClose={onClose}
      act={async () => {
        await call('forgetVolume', {
          query: { volume: name, node: nodeId, force: boundServices(copy.placement).length > 0 },
        });
        onDone();
      }}
    >
      <RemovalWarnings copy={copy} others={others} />
    </ConfirmRemoval>
  );
}

const DIALOGS = {
  move: MoveDialog,
  use: UseDialog,
  restore: RestoreDialog,
  startEmpty: StartEmptyDialog,
  remove: RemoveDialog,
  forget: ForgetDialog,
} as const;

export function CopyDialog({ verb, ...props }: CopyDialogProps & { readonly verb: CopyActionKind }) {
  const Component = DIALOGS[verb];
  return <Component {...props} />;
}
