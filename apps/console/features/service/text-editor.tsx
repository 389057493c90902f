'use client';

import { useRouter } from 'next/navigation';
import { useMemo, useRef, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';

import { call, useSyncedCall } from '../../api/call.ts';
import { usePlanQuery } from '../../api/use-plan-query.ts';
import { useMutation } from '../../api/use-request.ts';
import { PlanPanel } from '../../components/changes/plan-panel.tsx';
import { PlanRegion } from '../../components/changes/plan-region.tsx';
import { YamlEditor, type YamlEditorHandle } from '../../components/changes/yaml-editor.tsx';
import type { ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import { useLiveNames } from '../stacks/editor/use-live-names.ts';
import { toDiagnostics } from '../stacks/editor/use-stack-plan.ts';

const PLAN_DEBOUNCE_MS = 600;

export interface TextDraft {
  readonly text: string;
  /** The text at the time of the first edit. */
  readonly from: string;
}

interface TextEditorProps {
  readonly service: ServiceRow;
  readonly label: string;
  readonly value: TextDraft;
  readonly isEdited: boolean;
  readonly actions: ReactNode;
  readonly onChange: (text: string) => void;
  readonly onDone: () => void;
}

/** YAML editor for one service, beside the plan of the changes. */
export function TextEditor(props: TextEditorProps) {
  const { service, label, value, isEdited, actions, onChange, onDone } = props;
  const t = useTranslations('service');
  const d = useTranslations('deploy');
  const router = useRouter();
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('service.write');
  const names = useLiveNames();
  const editor = useRef<YamlEditorHandle>(null);
  const { text, from } = value;
  const planQuery = usePlanQuery<ResponseOf<'planService'>>(
    isEdited ? JSON.stringify([service.id, service.version, text, from]) : undefined,
    (signal) =>
      call('planService', { params: { service: service.id }, body: { source: text, from }, signal }),
    PLAN_DEBOUNCE_MS,
  );
  const plan = planQuery.data;
  const diagnostics = useMemo(
    () => [
      ...toDiagnostics(plan?.blockers ?? [], 'error'),
      ...toDiagnostics(plan?.warnings ?? [], 'warning'),
    ],
    [plan],
  );
  const goTo = (line: number, column: number) => editor.current?.goTo(line, column);
  const action = useMutation(async ({ version, spec }: ResponseOf<'planService'>) => {
    if (spec === undefined) {
      return;
    }
    // The version check rejects the update if the service changed after the plan, which is then recomputed.
    await syncedCall('putService', {
      params: { service: service.id },
      query: { version },
      body: spec,
    });
    onDone();
    router.push(routes.service({ name: service.spec.name }));
  });
  const apply = async () => {
    if (plan === undefined || planQuery.isLoading || action.isBusy || blocked !== undefined) {
      return;
    }
    const [first] = plan.blockers;
    if (first !== undefined) {
      goTo(first.line ?? 1, first.column ?? 1);
    } else {
      await action.run(plan);
    }
  };
  return (
    <div className="grid items-start gap-4 lg:grid-cols-[minmax(0,3fr)_minmax(320px,2fr)]">
      <Panel title={t('yamlTitle')} isFlush actions={actions}>
        <div className="h-[max(320px,calc(100dvh-290px))] overflow-hidden rounded-b-md">
          <YamlEditor
            ref={editor}
            text={text}
            label={label}
            diagnostics={diagnostics}
            names={names}
            onChange={onChange}
            onSubmit={() => void apply()}
          />
        </div>
      </Panel>
      <Panel title={d('plan')} className="lg:sticky lg:top-4" isSpaced>
        <PlanRegion isLoading={planQuery.isLoading} className="space-y-3">
          {isEdited ? null : <p className="text-muted">{t('yamlUntouched')}</p>}
          {plan === undefined ? null : <PlanPanel plan={plan} onGo={goTo} />}
          <InlineProblem error={planQuery.error} />
        </PlanRegion>
        <InlineProblem error={action.error} />
        <Button
          tone="primary"
          className="h-9! w-full"
          blocked={blocked ?? (isEdited ? undefined : d('nothingChanged'))}
          busy={action.isBusy || planQuery.isLoading}
          onClick={() => void apply()}
        >
          {d('applyChanges')}
        </Button>
      </Panel>
    </div>
  );
}
