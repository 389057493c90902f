'use client';

import { createTwoFilesPatch } from 'diff';
import { useRouter } from 'next/navigation';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { currentData, useMutation, useQuery } from '../../api/use-request.ts';
import { TextDiff } from '../../components/changes/text-diff.tsx';
import { toSpec } from '../../edit/service/form-to-spec.ts';
import { editedSpec, type EditorState } from '../../edit/service/staged-changes.ts';
import { useRows } from '../../live/live.tsx';
import { stackOf, type ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { CopyButton } from '../../ui/controls/copy.tsx';
import { MaskedValue } from '../../ui/controls/masked-value.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { Banner, Fact, Facts, Warnings } from '../../ui/layout/panel.tsx';
import { PlanSection } from '../services/plan-section.tsx';
import { useBlocked, useForbidden } from '../session/blocked.ts';
import { applyReview, prepareReview, type Review } from './review.ts';

interface ReviewDialogProps {
  readonly stack: string | undefined;
  /** The service whose page opened the dialog. */
  readonly only: ServiceRow | undefined;
  readonly stages: readonly { readonly service: ServiceRow; readonly state: EditorState }[];
  readonly blocked: string | undefined;
  readonly onDeployed: () => void;
  readonly onClose: () => void;
}

/** Dialog that shows the plan of the staged changes and deploys them. For a Git stack, it shows what to commit. */
export function ReviewDialog({ stack: name, only, stages, blocked, onDeployed, onClose }: ReviewDialogProps) {
  const t = useTranslations('editing');
  const d = useTranslations('deploy');
  const router = useRouter();
  const syncedCall = useSyncedCall();
  const stack = useRows('stacks').find((each) => each.name === name);
  const members = useRows('services').filter(({ spec }) => stackOf(spec.labels) === name);
  const canReadFile = useForbidden('stack.write') === undefined;
  const forbidden = useBlocked('service.write');
  const errors = stages.flatMap(({ service, state }) =>
    toSpec(state.form).errors.map(
      ({ field, code, detail }) =>
        `${service.spec.name} · ${d(`fields.${field}`)} · ${d(`errors.${code}`, { detail })}`,
    ),
  );
  const edits = stages.map(({ service, state: { base, form } }) => ({
    service,
    after: editedSpec(service.spec, base, form),
    secrets: form.secrets.flatMap(({ name: secret, value }) =>
      value === undefined ? [] : [[secret, value] as const],
    ),
  }));
  const invalid = blocked ?? (errors.length > 0 ? d('planErrors', { count: errors.length }) : undefined);
  const query = useQuery(
    invalid === undefined
      ? JSON.stringify([stack?.revision, edits.map(({ service, after }) => [service.version, after])])
      : undefined,
    (signal) => prepareReview({ edits, name, stack, members, canReadFile }, signal),
  );
  const review = invalid === undefined ? currentData(query) : undefined;
  const isFromGit = stack?.git !== undefined;
  const action = useMutation(async () => {
    await applyReview(review as Review, syncedCall).catch((error: unknown) => {
      query.reload();
      throw error;
    });
    onDeployed();
    onClose();
    if (!isFromGit) {
      router.push(
        only === undefined ? routes.stack({ name: name ?? '' }) : routes.service({ name: only.spec.name }),
      );
    }
  });
  const dialog = {
    width: 'wide',
    title: t('reviewTitle', { name: name ?? only?.spec.name ?? '' }),
    onClose,
  } as const;
  const content = (
    <div className="space-y-4">
      <Warnings warnings={blocked === undefined ? errors : [blocked]} />
      {review === undefined ? null : <Destination review={review} />}
      <PlanSection
        planned={{
          query: invalid === undefined ? { ...query, data: query.data?.plan } : undefined,
          pendingReason: undefined,
        }}
      />
    </div>
  );
  const pending = query.isLoading
    ? d('planning')
    : review?.plan.blockers.length === 0
      ? undefined
      : t('planFailed');
  return isFromGit && edits.every(({ secrets }) => secrets.length === 0) && !action.isBusy ? (
    <Dialog {...dialog}>{content}</Dialog>
  ) : (
    <ActionDialog
      {...dialog}
      confirm={t(isFromGit ? 'deploySecrets' : 'deploy')}
      blocked={action.isBusy ? undefined : (forbidden ?? invalid ?? pending)}
      action={action}
    >
      {content}
    </ActionDialog>
  );
}

/** Shows where the changes are stored, and the edit of the Compose file. */
function Destination({
  review: { git, file, obstacle, revision, rotations, reverted = [] },
}: {
  readonly review: Review;
}) {
  const t = useTranslations('editing');
  const paths = git?.paths ?? ['compose.yaml'];
  // The manager joins the files of a stack with this separator.
  const split = (text = '') =>
    text.split('\n---\n').length === paths.length ? text.split('\n---\n') : [text];
  const [before, after] = [split(file?.before), split(file?.source)];
  const variables = Object.entries(file?.variables ?? {});
  const unmatched = file?.unmatched ?? [];
  return (
    <>
      {obstacle === undefined ? null : (
        <Banner tone="warn">
          {t(`obstacles.${obstacle}`)} {t('direct')}
        </Banner>
      )}
      {reverted.length === 0 ? null : (
        <Banner tone="warn">{t('reverted', { services: reverted.join(', ') })}</Banner>
      )}
      {unmatched.length === 0 ? null : (
        <Banner tone="warn">
          {t(git ? 'unmatchedGit' : 'unmatched', { services: unmatched.join(', ') })}
        </Banner>
      )}
      {git?.isReplaced === true ? <Banner tone="warn">{t('replaced')}</Banner> : null}
      {revision === undefined ? null : <p>{t('revision')}</p>}
      {git ? (
        <>
          <p>{t('commit', { secrets: rotations.size })}</p>
          <Facts>
            <Fact name={t('repository')}>
              <code className="break-all">{git.address}</code>
            </Fact>
            <Fact name={t('branch')}>
              {git.ref === undefined ? t('defaultBranch') : <code>{git.ref}</code>}
            </Fact>
          </Facts>
        </>
      ) : null}
      {after.map((text, index) => {
        const path = after.length === paths.length ? (paths[index] ?? '') : paths.join(', ');
        return text.trimEnd() === before[index]?.trimEnd() ? null : (
          <details key={path} open={Boolean(git)} className="relative">
            <summary className="mr-8 mb-1 w-fit rounded-sm py-1">{t('diffOf', { path })}</summary>
            <CopyButton
              className="absolute top-0 right-0"
              text={createTwoFilesPatch(`a/${path}`, `b/${path}`, before[index] ?? '', text)}
              label={t('copyLines', { path })}
            />
            <TextDiff label={path} before={before[index] ?? ''} after={text} />
          </details>
        );
      })}
      {git && variables.length > 0 ? (
        <>
          <p>{t('gitVariables')}</p>
          <Facts>
            {variables.map(([name, value]) => (
              <Fact key={name} name={<code>{name}</code>}>
                <MaskedValue name={name} value={value} />
              </Fact>
            ))}
          </Facts>
        </>
      ) : null}
    </>
  );
}
