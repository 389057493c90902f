'use client';

import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { Passphrase, TargetNode, withFlags } from '../../components/cluster/transfer-fields.tsx';
import { Checkbox } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { useForm } from '../../ui/controls/use-form.ts';
import { Banner } from '../../ui/layout/panel.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBackupLabel } from '../backups/backup-notes.tsx';
import { restorePoints, type RestorePoint } from './copies.ts';
import { CopyActionDialog, type CopyDialogProps } from './copy-action-dialog.tsx';

const pointKey = ({ backup, node }: RestorePoint): string => `${backup.name}/${node}`;

export function RestoreDialog(props: CopyDialogProps) {
  const t = useTranslations('storage');
  const backupLabel = useBackupLabel();
  const { copy, others } = props;
  const backups = useQuery('backups', (signal) => call('listBackups', { signal }));
  const points = restorePoints(copy, others, backups.data?.items ?? []);
  const { form, field, check } = useForm({
    selected: '',
    to: '',
    replace: false,
    passphrase: '',
    only: false,
  });
  const { selected, to, replace, passphrase, only } = form;
  const choices = new Map(points.map((each) => [pointKey(each), each]));
  const point = choices.get(selected);
  const labelOf = (choice: RestorePoint | undefined) =>
    backupLabel(choice?.backup) + (choice === undefined ? '' : ` (${choice.node})`);
  const body = {
    volume: copy.name,
    replace,
    // By default the leader selects the backup, so that an older one is never used silently.
    ...(point === undefined ? { node: copy.nodeId } : { backup: point.backup.name, node: point.node }),
    ...(only ? { only } : {}),
    ...(to === '' ? {} : { toNode: to }),
    ...(passphrase === '' ? {} : { passphrase }),
  };
  return (
    <CopyActionDialog
      {...props}
      verb="restore"
      isDestructive={replace}
      blocked={points.length === 0 ? t('noBackup') : undefined}
      command={withFlags(`swarm volume restore ${copy.name}`, {
        from: point?.backup.name ?? '',
        to,
        replace,
        only,
      })}
      act={() => call('startVolumeRestore', { body })}
    >
      <InlineProblem error={backups.error} />
      {backups.isLoading ? <Loading rows={3} /> : null}
      {backups.data !== undefined && points.length === 0 ? (
        <Banner tone="warn">{t('noBackup')}</Banner>
      ) : null}
      {points.length === 0 ? null : (
        <>
          <SelectField
            label={t('backup')}
            {...field('selected')}
            path="backup --from"
            values={['', ...choices.keys()]}
            name={(key) => labelOf(choices.get(key))}
          />
          <TargetNode {...field('to')} />
          <Passphrase isEarlier={point?.backup.hasOtherPassphrase} {...field('passphrase')} />
          <Checkbox label={t('replace')} hint={t('replaceOnRestore')} {...check('replace')} />
          <Checkbox label={t('only')} hint={t('onlyHint')} {...check('only')} />
        </>
      )}
    </CopyActionDialog>
  );
}
