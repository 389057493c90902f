'use client';

import { FolderOpen } from 'lucide-react';
import { useEffect, useRef, useState, type DragEvent, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import { PlanDuration } from '../../../components/changes/plan-duration.tsx';
import { Diagnostics, isDrifted, PlanPanel } from '../../../components/changes/plan-panel.tsx';
import { PlanRegion } from '../../../components/changes/plan-region.tsx';
import { StackNameField } from '../../../components/changes/stack-name-field.tsx';
import { YamlEditor, type YamlEditorHandle } from '../../../components/changes/yaml-editor.tsx';
import { useLeaveGuard } from '../../../ui/browser/leave-guard.ts';
import { pickFiles } from '../../../ui/browser/pick-files.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { Checkbox, TextField } from '../../../ui/controls/field.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { CreateMissingPayloads } from './create-missing-payloads.tsx';
import type { StackDraft } from './stack-draft.ts';
import { StackFilesPanel } from './stack-files-panel.tsx';
import { StackVariables } from './stack-variables.tsx';
import { useLiveNames } from './use-live-names.ts';
import { useStackPlan, type StackPlan } from './use-stack-plan.ts';

/** Required template parameters are missing, so there is no plan. */
interface MissingInput {
  readonly text: string;
  /** Called on a deploy attempt, to highlight the missing parameters. */
  readonly onTry: () => void;
}

interface StackEditorProps {
  readonly value: StackDraft;
  readonly onChange: (value: StackDraft) => void;
  readonly isNameFixed: boolean;
  readonly onDeployed: (name: string) => void;
  /** A template's parameter form, and the variables that it sets. */
  readonly templateFields?: ReactNode;
  readonly templateVariables?: readonly string[];
  readonly waitsFor?: MissingInput | undefined;
}

const NONE: readonly never[] = [];

/** Returns the mutation that deploys the planned stack. It resolves to the stack's qualified name once the live store has it. */
function useDeploy(value: StackDraft, plan: StackPlan) {
  const syncedCall = useSyncedCall();
  return useMutation(async () => {
    const message = value.message?.trim() ?? '';
    const { item } = await syncedCall('deployStack', {
      params: { stack: value.name.trim() },
      body: {
        ...plan.toBody(),
        ...(message === '' ? {} : { message }),
        ...(plan.current === undefined ? {} : { planId: plan.current.planId }),
      },
    }).catch((error: unknown) => {
      plan.recordError(error);
      throw error;
    });
    return item.name;
  });
}

/** Compose file editor with inline errors, beside the plan and the deploy button. */
export function StackEditor(props: StackEditorProps) {
  const {
    value,
    onChange,
    isNameFixed,
    onDeployed,
    templateFields,
    templateVariables = NONE,
    waitsFor,
  } = props;
  const t = useTranslations('stackEditor');
  const r = useTranslations('revisions');
  const blocked = useBlocked('stack.write');
  const editor = useRef<YamlEditorHandle>(null);
  const nameInput = useRef<HTMLInputElement>(null);
  const [isSubmitted, setSubmitted] = useState(false);
  const [isReset, setReset] = useState(false);
  const names = useLiveNames();
  const plan = useStackPlan(value, onChange, { isReset, isWaiting: waitsFor !== undefined });
  // Attached files are kept in memory only.
  useLeaveGuard(Object.keys({ ...plan.files.sent, ...plan.files.environment }).length > 0);
  const hasName = value.name.trim() !== '';
  const action = useDeploy(value, plan);
  const goTo = (line: number, column: number) => editor.current?.goTo(line, column);
  const apply = async () => {
    setSubmitted(true);
    if (!hasName) {
      nameInput.current?.focus();
      return;
    }
    if (waitsFor !== undefined) {
      waitsFor.onTry();
      return;
    }
    // The user must see the plan first.
    if (plan.query.isLoading) {
      return;
    }
    const [first] = plan.blockers;
    if (first !== undefined) {
      goTo(first.line ?? 1, first.column ?? 1);
      return;
    }
    const deployed = await action.run();
    if (deployed !== undefined) {
      onDeployed(deployed);
    }
  };
  const onDrop = (event: DragEvent) => {
    if (event.dataTransfer.files.length > 0) {
      event.preventDefault();
      void plan.files.open([...event.dataTransfer.files]);
    }
  };
  // A template already has a name, so its parameters get the focus.
  const focusesName = !isNameFixed && templateFields === undefined;
  useEffect(() => {
    if (focusesName) {
      nameInput.current?.focus();
    }
  }, [focusesName]);
  return (
    <div className="grid min-h-0 flex-1 content-start items-start gap-4 px-4 pt-3 pb-4 sm:px-6 lg:grid-cols-[minmax(0,3fr)_minmax(320px,2fr)]">
      <div
        className="flex min-w-0 flex-col gap-3"
        onDragOver={(event) => {
          event.preventDefault();
        }}
        onDrop={onDrop}
      >
        <StackNameField
          error={isSubmitted && !hasName ? t('nameMissing') : undefined}
          ref={nameInput}
          readOnly={isNameFixed}
          value={value.name}
          onChange={(text) => onChange({ ...value, name: text })}
        />
        <div className="h-80 overflow-hidden rounded-md border border-line sm:h-[max(320px,calc(100dvh-350px))]">
          <YamlEditor
            ref={editor}
            text={value.source}
            label={t('editor')}
            diagnostics={plan.diagnostics}
            names={names}
            onChange={(source) => {
              onChange({ ...value, source });
            }}
            onSubmit={() => void apply()}
          />
        </div>
        <div className="flex flex-wrap items-center gap-x-4 gap-y-2">
          <Button
            icon={<FolderOpen size={14} strokeWidth={1.75} />}
            onClick={() => {
              void pickFiles({ multiple: true }).then(plan.files.open);
            }}
          >
            {t('openFiles')}
          </Button>
          <p className="min-w-0 flex-1 basis-72 text-xs text-muted">{t('keys')}</p>
        </div>
      </div>
      <div className="min-w-0 space-y-4 lg:sticky lg:top-4">
        {templateFields}
        <StackFilesPanel files={plan.files} missing={plan.missing} />
        <StackVariables
          templateVariables={templateVariables}
          texts={plan.texts}
          environment={plan.files.environment}
          values={value.variables}
          onChange={(variables) => {
            onChange({ ...value, variables });
          }}
        />
        <Panel title={t('plan')} isSpaced>
          <PlanResult plan={plan} hasName={hasName} waitsFor={waitsFor} onGo={goTo} />
          {isReset || plan.query.data?.actions.some(isDrifted) === true ? (
            <Checkbox label={r('reset')} hint={r('resetHint')} checked={isReset} onChange={setReset} />
          ) : null}
          <TextField
            label={r('message')}
            hint={r('messageHint')}
            maxLength={1000}
            value={value.message ?? ''}
            onChange={(text) => onChange({ ...value, message: text })}
          />
          {plan.hasDeployError ? null : <InlineProblem error={action.error} />}
          <Button
            tone="primary"
            className="h-9! w-full"
            blocked={blocked}
            busy={action.isBusy || plan.query.isLoading}
            onClick={() => void apply()}
          >
            {isNameFixed ? t('redeploy') : t('deploy')}
          </Button>
        </Panel>
      </div>
    </div>
  );
}

interface PlanResultProps {
  readonly plan: StackPlan;
  readonly hasName: boolean;
  readonly waitsFor: MissingInput | undefined;
  readonly onGo: (line: number, column: number) => void;
}

/** Shows the plan or its blockers. */
function PlanResult({ plan, hasName, waitsFor, onGo }: PlanResultProps) {
  const t = useTranslations('stackEditor');
  const { query, blockers, isTooLarge } = plan;
  const isClear = blockers.length === 0;
  return (
    <PlanRegion isLoading={query.isLoading} className="space-y-3">
      {hasName ? null : <p className="text-muted">{t('planNeedsName')}</p>}
      {waitsFor === undefined ? null : <p className="text-muted">{waitsFor.text}</p>}
      {isTooLarge ? <p className="font-medium text-bad">{t('tooLarge')}</p> : null}
      {query.data !== undefined && hasName && waitsFor === undefined && isClear ? (
        <div>
          <PlanPanel plan={query.data} onGo={onGo} />
          <PlanDuration plan={query.data} />
        </div>
      ) : null}
      {isClear ? (
        <InlineProblem error={query.error} />
      ) : (
        <>
          <p className="font-semibold text-bad">{t('errors', { count: blockers.length })}</p>
          <Diagnostics diagnostics={blockers} family="bad" onGo={onGo} />
          <CreateMissingPayloads missing={query.data?.missingPayloads ?? NONE} onClose={query.reload} />
          <Diagnostics diagnostics={query.data?.warnings ?? []} family="warn" onGo={onGo} />
        </>
      )}
    </PlanRegion>
  );
}
