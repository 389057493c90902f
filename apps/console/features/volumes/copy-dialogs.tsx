'use client';

import { useState, type ReactNode } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import type { VolumePlacementView } from '@skep/contract';
import { isNodeLocal, isPluginDriver } from '@skep/model/volume-storage';

import { call } from '../../api/call.ts';
import { useMutation, useQuery } from '../../api/use-request.ts';
import { useRows } from '../../live/live.tsx';
import { Checkbox } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { ConfirmRemoval } from '../../ui/dialogs/confirm-removal.tsx';
import { useBytesText } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { boundServices, isOnlyCopy, restorePoints, type RestorePoint, type VolumeCopy } from './copies.ts';
import { Passphrase, TargetNode, withFlags } from './transfer-fields.tsx';

export type CopyActionKind = 'move' | 'use' | 'restore' | 'remove' | 'forget';

interface CopyDialogProps {
  readonly copy: VolumeCopy;
  readonly others: readonly VolumePlacementView[];
  readonly onClose: () => void;
  readonly onDone: () => void;
}

interface CopyActionDialogProps extends CopyDialogProps {
  readonly verb: 'move' | 'use' | 'restore';
  readonly command: string;
  readonly blocked?: string | undefined;
  /** The action overwrites data, so the user has to type the name. */
  readonly isDestructive?: boolean;
  readonly act: () => Promise<unknown>;
  readonly children: ReactNode;
}

function CopyActionDialog(props: CopyActionDialogProps) {
  const { verb, copy, command, blocked, isDestructive = false, act, children, onClose, onDone } = props;
  const t = useTranslations('storage');

  const action = useMutation(async () => {
    await act();
    onDone();
    onClose();
  });
  const { name, node } = copy;
  return (
    <ActionDialog
      title={t(`titles.${verb}`, { name, node })}
      description={t(`texts.${verb}`)}
      confirm={t(`verbs.${verb}`)}
      tone={isDestructive ? 'danger' : 'primary'}
      blocked={blocked}
      typeName={isDestructive ? name : undefined}
      action={action}
      command={command}
      onClose={onClose}
    >
      {children}
    </ActionDialog>
  );
}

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
      <Checkbox label={t('replace')} hint={t('replaceOnMove')} checked={replace} onChange={setReplace} />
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
      {placement?.stale === undefined ? null : (
        <Banner tone="warn">{t(`stale.${placement.stale.reason}`)}</Banner>
      )}
      {placement?.hasData === false ? <Banner tone="warn">{t('emptyCopy')}</Banner> : null}
      {slots.size === 0 ? null : (
        <SelectField
          label={t('bind')}
          value={selected}
          values={['', ...slots.keys()]}
          name={(value) => (value === '' ? t('allServices') : value)}
          onChange={setSelected}
        />
      )}
    </CopyActionDialog>
  );
}

const pointKey = ({ backup, node }: RestorePoint): string => `${backup}/${node}`;

function RestoreDialog(props: CopyDialogProps) {
  const t = useTranslations('storage');
  const format = useFormatter();
  const { copy, others } = props;
  const backups = useQuery('backups', (signal) => call('listBackups', { signal }));
  const points = restorePoints(copy, others, backups.data?.items ?? []);
  const [selected, setSelected] = useState('');
  const [to, setTo] = useState('');
  const [replace, setReplace] = useState(false);
  const [passphrase, setPassphrase] = useState('');
  const point = points.find((each) => pointKey(each) === selected) ?? points[0];
  const labels = new Map(
    points.map((each) => [
      pointKey(each),
      `${format.dateTime(each.atMs, { dateStyle: 'medium', timeStyle: 'short', hourCycle: 'h23' })} (${each.node})`,
    ]),
  );
  const body = {
    volume: copy.name,
    replace,
    ...(point === undefined ? {} : { backup: point.backup, node: point.node }),
    ...(to === '' ? {} : { toNode: to }),
    ...(passphrase === '' ? {} : { passphrase }),
  };
  return (
    <CopyActionDialog
      {...props}
      verb="restore"
      isDestructive={replace}
      blocked={point === undefined ? t('noBackup') : undefined}
      command={withFlags(`swarm volume restore ${copy.name}`, { from: point?.backup ?? '', to, replace })}
      act={() => call('startVolumeRestore', { body })}
    >
      <InlineProblem error={backups.error} />
      {backups.isLoading ? <Loading rows={3} /> : null}
      {backups.data !== undefined && point === undefined ? (
        <Banner tone="warn">{t('noBackup')}</Banner>
      ) : null}
      {point === undefined ? null : (
        <>
          <SelectField
            label={t('backup')}
            value={pointKey(point)}
            values={[...labels.keys()]}
            name={(key) => labels.get(key) ?? key}
            onChange={setSelected}
          />
          <TargetNode value={to} onChange={setTo} />
          <Passphrase value={passphrase} onChange={setPassphrase} />
          <Checkbox
            label={t('replace')}
            hint={t('replaceOnRestore')}
            checked={replace}
            onChange={setReplace}
          />
        </>
      )}
    </CopyActionDialog>
  );
}

function RemovalWarnings({ copy, others }: Pick<CopyDialogProps, 'copy' | 'others'>) {
  const t = useTranslations('storage');
  const services = boundServices(copy.placement);
  const backup = copy.placement?.lastBackup;
  const isCurrent =
    copy.placement !== undefined && isNodeLocal(copy.placement) && copy.placement.state !== 'stale';
  return (
    <>
      {services.length === 0 ? null : (
        <Banner tone="bad">{t('boundWarning', { count: services.length, list: services.join(', ') })}</Banner>
      )}
      {isOnlyCopy(copy, others) ? (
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
        // The confirmation covers a binding only if the dialog has shown it.
        const force = boundServices(copy.placement).length > 0;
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
        await call('forgetVolume', { query: { volume: name, node: nodeId } });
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
  remove: RemoveDialog,
  forget: ForgetDialog,
} as const;

export function CopyDialog({ verb, ...props }: CopyDialogProps & { readonly verb: CopyActionKind }) {
  const Component = DIALOGS[verb];
  return <Component {...props} />;
}
