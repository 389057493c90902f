'use client';

import { useEffect, useRef, useState } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import type { UpgradePlanView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { ShareBar } from '../../ui/charts/gauge.tsx';
import { Checkbox, Field, StepperField, TextField } from '../../ui/controls/field.tsx';
import { ServerText } from '../../ui/controls/problem-scope.tsx';
import { useForm, type FormState } from '../../ui/controls/use-form.ts';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Bytes } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { canDigest, uploadPackage, type UpgradePackage } from './upload-package.ts';

interface Upload {
  readonly file: File;
  readonly share: number;
  readonly package?: UpgradePackage;
}

interface UpgradeDialogProps {
  readonly onClose: () => void;
  readonly onStarted: () => void;
}

/** Dialog that uploads packages to the leader, shows the plan and starts the upgrade. */
export function UpgradeDialog({ onClose, onStarted }: UpgradeDialogProps) {
  const t = useTranslations('upgrade');
  const [uploads, setUploads] = useState<readonly Upload[]>([]);
  const [plan, setPlan] = useState<UpgradePlanView>();
  const state = useForm({ parallel: 1, monitorSeconds: 10, skipMissing: false });
  const options = state.form;
  const isUnmounted = useRef(false);
  useEffect(() => {
    isUnmounted.current = false;
    return () => {
      isUnmounted.current = true;
    };
  }, []);
  const digests = uploads.flatMap((each) => (each.package === undefined ? [] : [each.package.digest]));
  const uploadMutation = useMutation(async (files: readonly File[]) => {
    setPlan(undefined);
    setUploads(files.map((file) => ({ file, share: 0 })));
    const packages: UpgradePackage[] = [];
    for (const file of files) {
      const change = (part: Partial<Upload>) => {
        if (isUnmounted.current) {
          throw new DOMException('the dialog was closed', 'AbortError');
        }
        setUploads((old) => old.map((each) => (each.file === file ? { ...each, ...part } : each)));
      };
      const uploaded = await uploadPackage(file, (share) => {
        change({ share });
      });
      change({ share: 1, package: uploaded });
      packages.push(uploaded);
    }
    setPlan(await call('planUpgrade', { body: { packages: packages.map(({ digest }) => digest) } }));
  });
  const start = async () => {
    await call('beginUpgrade', {
      body: {
        packages: digests,
        parallel: options.parallel,
        monitorMs: options.monitorSeconds * 1_000,
        skipMissing: options.skipMissing,
      },
    });
    onStarted();
  };
  const count = plan?.nodes.filter((node) => node.package !== undefined).length ?? 0;
  const blocked =
    plan === undefined
      ? t('packagesMissing')
      : plan.blockers.length > 0
        ? t('hasBlockers')
        : plan.missing.length > 0 && !options.skipMissing
          ? t('skipRequired')
          : undefined;
  return (
    <ActionDialog
      width="wide"
      isModal={uploadMutation.isBusy}
      title={t('upgradeCluster')}
      description={t('upgradeClusterText')}
      confirm={plan === undefined ? t('upgradeCluster') : t('start', { count })}
      blocked={blocked}
      action={start}
      onClose={onClose}
    >
      {canDigest() ? (
        <Field label={t('packages')} hint={t('packagesHint')}>
          {(control) => (
            <input
              {...control}
              type="file"
              autoFocus
              multiple
              accept=".deb,.xz,.gz,.tgz"
              className="w-full text-sm text-muted file:mr-3 file:h-7 file:rounded-sm file:border file:border-control/70 file:bg-surface file:px-2.5 file:text-text"
              onChange={(event) => {
                const files = [...(event.target.files ?? [])];
                // Reset the input, or selecting the same files again would fire no change event.
                event.target.value = '';
                if (files.length > 0) {
                  void uploadMutation.run(files);
                }
              }}
            />
          )}
        </Field>
      ) : (
        <Banner tone="warn">{t('needsHttps')}</Banner>
      )}
      <Files uploads={uploads} />
      <InlineProblem error={uploadMutation.error} />
      {plan === undefined ? null : (
        <>
          <Plan plan={plan} />
          {plan.missing.length === 0 ? null : (
            <Checkbox label={t('skip')} hint={t('skipHint')} {...state.check('skipMissing')} />
          )}
          <RolloutOptions {...state} />
        </>
      )}
    </ActionDialog>
  );
}

function Files({ uploads }: { readonly uploads: readonly Upload[] }) {
  const t = useTranslations('upgrade');
  const format = useFormatter();
  return uploads.length === 0 ? null : (
    <ul className="divide-y divide-line/60 rounded-sm border border-line bg-bg">
      {uploads.map(({ file, share, package: uploaded }) => {
        const percent = format.number(share, { style: 'percent', maximumFractionDigits: 0 });
        return (
          <li key={file.name} className="px-3 py-2">
            <p className="flex items-baseline justify-between gap-3">
              <code className="min-w-0 truncate">{file.name}</code>
              <span className="shrink-0 text-muted">
                {uploaded === undefined ? (
                  <span role="status" className="figures">
                    {t('uploaded', { percent })}
                  </span>
                ) : (
                  t('packageInfo', { version: uploaded.version, architecture: uploaded.architecture })
                )}{' '}
                · <Bytes value={file.size} />
              </span>
            </p>
            {uploaded === undefined ? (
              <ShareBar
                isProgress
                share={share}
                label={t('uploaded', { percent })}
                className="mt-1.5 h-1.5"
              />
            ) : null}
          </li>
        );
      })}
    </ul>
  );
}

/** Shows the blockers, then each node's target version in upgrade order. */
function Plan({ plan: { nodes, missing, blockers } }: { readonly plan: UpgradePlanView }) {
  const t = useTranslations('upgrade');
  return (
    <section aria-label={t('plan')} className="space-y-3">
      {blockers.map((blocker) => (
        <Banner key={blocker} tone="bad" role="alert">
          <p className="font-semibold">{t('cannotStart')}</p>
          <p className="break-words">
            <ServerText text={blocker} />
          </p>
        </Banner>
      ))}
      <h3 className="font-semibold">{t('order')}</h3>
      <ol className="max-h-72 divide-y divide-line/60 overflow-y-auto rounded-sm border border-line bg-bg">
        {nodes.map(({ nodeId, name, version, package: next }, index) => (
          <li key={nodeId} className="flex items-baseline gap-3 px-3 py-1.5">
            <span className="w-6 text-right text-muted figures">{index + 1}</span>
            <span className="min-w-0 flex-1 truncate font-medium">{name}</span>
            {next === undefined ? (
              <span className="text-muted">{t('unchanged', { version })}</span>
            ) : (
              <code>
                <span className="text-muted">{version}</span> → {next.version}
              </code>
            )}
          </li>
        ))}
        {missing.map(({ nodeId, name, reason }) => (
          <li key={nodeId} className="flex items-baseline gap-3 px-3 py-1.5">
            <span className="flex w-6 justify-end">
              <StateGlyph glyph="attention" family="warn" />
            </span>
            <span className="shrink-0 font-medium">{name}</span>
            <span className="min-w-0 flex-1 text-right text-muted">{reason}</span>
          </li>
        ))}
      </ol>
    </section>
  );
}

function RolloutOptions({
  form,
  field,
  change,
}: Pick<FormState<Record<'parallel' | 'monitorSeconds', number>>, 'form' | 'field' | 'change'>) {
  const t = useTranslations('upgrade');
  return (
    <div className="grid gap-4 sm:grid-cols-2">
      <StepperField
        label={t('parallel')}
        hint={t('parallelHint')}

        {...field('parallel')}
        min={1}
        max={100}
        lessLabel={t('decreaseParallelism')}
        moreLabel={t('increaseParallelism')}
      />
      <TextField
        label={t('monitor')}
        hint={t('monitorHint')}
        inputMode="numeric"
        className="max-w-24"
        path="monitorMs"
        value={form.monitorSeconds}
        onChange={(text) => change({ monitorSeconds: Number(text.replace(/\D/g, '')) })}
      />
    </div>
  );
}
