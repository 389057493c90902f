'use client';

import { useRouter } from 'next/navigation';
import { useTranslations } from 'use-intl';

import type { StackRestorePlan } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePlanQuery } from '../../api/use-plan-query.ts';
import { currentData, useMutation } from '../../api/use-request.ts';
import { Passphrase, TargetNode, withFlags } from '../../components/cluster/transfer-fields.tsx';
import { routes } from '../../navigation/routes.ts';
import { Checkbox, TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { useForm } from '../../ui/controls/use-form.ts';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Bytes, DateTime } from '../../ui/format/quantity.tsx';
import { Banner, Fact, FactsPanel, Warnings } from '../../ui/layout/panel.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBackupLabel } from './backup-notes.tsx';
import { bestByName, stacksOf, type Backup } from './backup-state.ts';

const PLAN_DEBOUNCE_MS = 500;

interface StackRestoreDialogProps {
  readonly stack: string;
  readonly backups: readonly Backup[];
  /** Empty: the leader selects the backup with the newest data. */
  readonly initialBackup?: string;
  readonly onClose: () => void;
}

/** Plans the restore of a stack, starts it, and opens the page that shows its progress. */
export function StackRestoreDialog({ stack, backups, initialBackup = '', onClose }: StackRestoreDialogProps) {
  const t = useTranslations('stackBackups');
  const s = useTranslations('storage');
  const router = useRouter();
  const backupLabel = useBackupLabel();
  const { form, change, field, check } = useForm({
    backup: initialBackup,
    as: '',
    toNode: '',
    passphrase: '',
    allowMissing: false,
    start: true,
  });
  const body: Partial<typeof form> = Object.fromEntries(
    Object.entries(form).filter(([, value]) => value !== ''),
  );
  const dryRun = usePlanQuery(
    JSON.stringify(body),
    (signal) => call('restoreStack', { params: { stack }, body: { ...body, dryRun: true }, signal }),
    PLAN_DEBOUNCE_MS,
  );
  const plan = dryRun.data?.plan;
  const action = useMutation(async () => {
    if (plan === undefined) {
      return;
    }
    // The user confirmed this backup, so a newer one must not take its place.
    await call('restoreStack', {
      params: { stack },
      body: { ...body, backup: plan.backup, replace: plan.needsReplace },
    });
    onClose();
    router.push(routes.stack({ name: plan.stack, tab: 'backups' }));
  });
  const choices = bestByName(backups.filter((backup) => stacksOf(backup).includes(stack)));
  const overwritten = plan?.needsReplace === true ? plan.stack : undefined;
  return (
    <ActionDialog
      width="wide"
      title={t('restoreTitle', { stack })}
      description={t('restoreText')}
      confirm={t('restore')}
      tone={overwritten === undefined ? 'primary' : 'danger'}
      typeName={overwritten}
      blocked={currentData(dryRun) === undefined ? t('needsPlan') : undefined}
      action={action}
      planError={dryRun.error}
      command={withFlags(`swarm stack restore ${stack}`, {
        from: form.backup,
        as: form.as,
        to: form.toNode,
        'allow-missing': form.allowMissing,
        'no-start': !form.start,
      })}
      onClose={onClose}
    >
      <div className="grid gap-4 sm:grid-cols-2">
        <SelectField
          label={s('backup')}
          {...field('backup')}
          path="backup --from"
          values={['', ...choices.keys()]}
          name={(name) => backupLabel(choices.get(name))}
        />
        <TargetNode {...field('toNode')} />
        <TextField
          label={t('newName')}
          hint={t('newNameHint')}
          mono
          example="staging"
          {...field('as')}
          onChange={(name) => change({ as: name.trim() })}
        />
        <Passphrase isEarlier={choices.get(form.backup)?.hasOtherPassphrase} {...field('passphrase')} />
        <Checkbox label={t('start')} {...check('start')} />
        <Checkbox label={t('allowMissing')} {...check('allowMissing')} />
      </div>
      <InlineProblem error={dryRun.error} />
      <div aria-busy={dryRun.isLoading} className="space-y-3">
        {plan === undefined ? dryRun.isLoading && <Loading rows={3} /> : <RestorePlan plan={plan} />}
      </div>
    </ActionDialog>
  );
}

function RestorePlan({ plan }: { readonly plan: StackRestorePlan }) {
  const t = useTranslations('stackBackups');
  const s = useTranslations('storage');
  const { stack, revision, volumes, services, omitted } = plan;
  return (
    <>
      <FactsPanel title={t('plan', { stack })}>
        <Fact name={s('backup')}>
          <DateTime atMs={plan.backupAtMs} />
          {revision === undefined ? null : ` · ${t('revision', { revision })}`}
        </Fact>
        <Fact name={t('data')}>
          {volumes.length === 0
            ? '–'
            : volumes.map(({ name, node, sizeBytes, overwrites }) => (
                <p key={`${node}/${name}`}>
                  {t(overwrites ? 'overwriteOn' : 'createOn', { name, node })}{' '}
                  <span className="text-muted">
                    {sizeBytes === undefined ? null : (
                      <>
                        (<Bytes value={sizeBytes} />)
                      </>
                    )}
                  </span>
                </p>
              ))}
        </Fact>
        <Fact name={t('services')}>
          {services.map(({ name, image, op }) => (
            <p key={name}>
              {t(`ops.${op}`, { name })}{' '}
              <code title={image} className="text-muted">
                {image.split('@')[0]}
              </code>
            </p>
          ))}
        </Fact>
        {omitted.length === 0 ? null : (
          <Fact name={t('omitted')}>
            {omitted.map(({ kind, name, reason }) => (
              <p key={`${kind}/${name}`}>
                {name} <span className="text-muted">({reason})</span>
              </p>
            ))}
          </Fact>
        )}
      </FactsPanel>
      <Warnings warnings={plan.warnings} />
      {plan.needsReplace ? <Banner tone="bad">{t('overwrites', { stack })}</Banner> : null}
    </>
  );
}
