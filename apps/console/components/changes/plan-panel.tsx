'use client';

import clsx from 'clsx';
import { useTranslations } from 'use-intl';

import type { FieldChange, FieldProblem, Plan, PlanAction } from '@skep/contract';
import { fill } from '@skep/reasons';

import { DERIVED_PATHS } from '../../edit/changes/patch.ts';
import { useReasonTexts } from '../../i18n/provider.tsx';
import { ServerText } from '../../ui/controls/problem-scope.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { ChangeLine } from './change-line.tsx';
import { DriftTable } from './drift-table.tsx';

const SIGNS: Readonly<Record<PlanAction['op'], { readonly sign: string; readonly tone: string }>> = {
  create: { sign: '+', tone: 'text-ok' },
  update: { sign: '~', tone: 'text-go' },
  replace: { sign: '±', tone: 'text-warn' },
  remove: { sign: '−', tone: 'text-bad' },
  keep: { sign: '=', tone: 'text-off' },
};

/** Returns a function that summarizes how many tasks an action starts, restarts and stops. */
function useImpact(): (action: PlanAction) => string {
  const t = useTranslations('plan');
  return ({ tasksStarted, tasksRestarted, tasksStopped }) =>
    [
      tasksStarted > 0 ? t('starting', { count: tasksStarted }) : '',
      tasksRestarted > 0 ? t('restarted', { count: tasksRestarted }) : '',
      tasksStopped > 0 ? t('stopped', { count: tasksStopped }) : '',
    ]
      .filter((phrase) => phrase !== '')
      .join(' · ');
}

const CHANGES_SHOWN = 40;

interface ActionLineProps {
  readonly action: PlanAction;
  /** The plan has no other service action, so the plan's summary already shows this impact. */
  readonly isOnlyService: boolean;
}

function ActionLine({ action, isOnlyService }: ActionLineProps) {
  const t = useTranslations('plan');
  const impactOf = useImpact();
  const impact = isOnlyService ? '' : impactOf(action);
  const { sign, tone } = SIGNS[action.op];
  return (
    <li className="border-b border-line/60 py-2 last:border-b-0">
      <div className="flex flex-wrap items-baseline gap-x-2">
        <span aria-hidden="true" className={clsx('mono w-3 text-center font-bold', tone)}>
          {sign}
        </span>
        <span className={clsx('font-medium', tone)}>{t(`op.${action.op}`)}</span>
        <span className="text-muted">{t(`kind.${action.kind}`)}</span>
        <code className="min-w-0 truncate font-semibold">{action.name}</code>
        {impact === '' ? null : (
          <span className="ml-auto text-xs whitespace-nowrap text-muted figures">{impact}</span>
        )}
      </div>
      {action.waiting === undefined ? null : (
        <p className="mt-1 ml-5 flex gap-2">
          <StateGlyph glyph="attention" family="warn" className="mt-1" />
          <span className="min-w-0 break-words">
            {t('waiting', { count: action.waiting.tasks, because: action.waiting.reason })}
          </span>
        </p>
      )}
      {action.effects?.map((effect) => (
        <EffectLine key={effect.message} {...effect} />
      ))}
      <Changes changes={action.changes.filter(({ path }) => !DERIVED_PATHS.has(path))} />
    </li>
  );
}

/** Describes a change of a label-driven feature. Turning one off is easy to miss, so it is marked as a warning. */
function EffectLine({ code, params, message }: NonNullable<PlanAction['effects']>[number]) {
  const texts: Readonly<Record<string, string>> = useReasonTexts().effects;
  const template = texts[code];
  return (
    <p className="mt-1 ml-5 flex gap-2">
      {code.endsWith('.off') ? <StateGlyph glyph="attention" family="warn" className="mt-1" /> : null}
      <span className="min-w-0 break-words">{(template && fill(template, params)) ?? message}</span>
    </p>
  );
}

function Changes({ changes }: { readonly changes: readonly FieldChange[] }) {
  return changes.length === 0 ? null : (
    <ul className="mt-1 ml-5 text-xs">
      {changes.slice(0, CHANGES_SHOWN).map((change) => (
        <ChangeLine key={change.path} {...change} />
      ))}
    </ul>
  );
}

/** Returns whether the service has drifted since the last deploy in a way that the plan does not revert. */
export const isDrifted = ({ drift = [] }: PlanAction) => drift.length > 0;

/** Lists the services whose drift the plan does not revert. */
function DriftList({ actions }: { readonly actions: readonly PlanAction[] }) {
  const t = useTranslations('plan');
  return (
    <div>
      <p className="flex gap-2">
        <StateGlyph glyph="attention" family="warn" className="mt-1" />
        {t('drifted')}
      </p>
      <div className="ml-5">
        <DriftTable isKept objects={actions.map(({ name, drift = [] }) => ({ name, changes: drift }))} />
      </div>
    </div>
  );
}

interface DiagnosticLineProps {
  readonly diagnostic: FieldProblem;
  readonly family: 'bad' | 'warn';
  readonly onGo: PlanPanelProps['onGo'];
}

/** Shows one blocker or warning, with a link to its position in the source. */
function DiagnosticLine({
  diagnostic: { line, column = 1, path, message },
  family,
  onGo,
}: DiagnosticLineProps) {
  const t = useTranslations('plan');
  return (
    <li className="flex gap-2">
      <StateGlyph glyph={family === 'bad' ? 'failed' : 'attention'} family={family} className="mt-1" />
      <span className="min-w-0 break-words">
        {line === undefined ? null : onGo === undefined ? (
          <span className="text-muted">{t('line', { line })} </span>
        ) : (
          <>
            <button
              type="button"
              className="link font-mono text-code text-muted"
              onClick={() => {
                onGo(line, column);
              }}
            >
              {`${String(line)}:${String(column)}`}
            </button>{' '}
          </>
        )}
        <ServerText text={message} />
        {family === 'bad' && path.startsWith('services.') ? (
          <span className="text-muted">{` (${path})`}</span>
        ) : null}
      </span>
    </li>
  );
}

export function Diagnostics({
  diagnostics,
  family,
  onGo,
}: {
  readonly diagnostics: readonly FieldProblem[];
  readonly family: 'bad' | 'warn';
  readonly onGo?: PlanPanelProps['onGo'];
}) {
  return diagnostics.length === 0 ? null : (
    <ul className="space-y-1">
      {diagnostics.map((diagnostic) => (
        <DiagnosticLine
          key={`${String(diagnostic.line)} ${String(diagnostic.column)} ${diagnostic.path} ${diagnostic.message}`}
          diagnostic={diagnostic}
          family={family}
          onGo={onGo}
        />
      ))}
    </ul>
  );
}

/** Returns whether this is an unplaceable-task warning that the service's action already shows. */
function isShownWithAction({ code, message }: FieldProblem, changed: readonly PlanAction[]): boolean {
  return (
    code === 'unplaceable' &&
    changed.some(({ name, waiting }) => waiting !== undefined && message.startsWith(`${name}: `))
  );
}

interface PlanPanelProps {
  readonly plan: Plan;
  /** Moves the editor's cursor to a position in the source. Absent without an editor. */
  readonly onGo?: ((line: number, column: number) => void) | undefined;
}

/** Shows a preview of a change, resource by resource. */
export function PlanPanel({ plan, onGo }: PlanPanelProps) {
  const t = useTranslations('plan');
  const changed = plan.actions.filter((action) => action.op !== 'keep');
  const drifted = plan.actions.filter(isDrifted);
  const unchanged = plan.actions.filter((action) => action.op === 'keep' && !drifted.includes(action));
  const { tasksStarted, tasksRestarted, tasksStopped } = plan.impact;
  return (
    <div className="space-y-3">
      <Diagnostics diagnostics={plan.blockers} family="bad" onGo={onGo} />
      {changed.length === 0 && plan.blockers.length === 0 ? (
        <p className="flex items-center gap-2 text-muted">
          <StateGlyph glyph="complete" family="ok" />
          {t('noChanges')}
        </p>
      ) : (
        <ul>
          {changed.map((action) => (
            <ActionLine
              key={`${action.kind} ${action.name}`}
              action={action}
              isOnlyService={changed.filter(({ kind }) => kind === 'service').length === 1}
            />
          ))}
        </ul>
      )}
      {drifted.length === 0 ? null : <DriftList actions={drifted} />}
      {unchanged.length === 0 || changed.length === 0 ? null : <UnchangedList actions={unchanged} />}
      <Diagnostics
        diagnostics={plan.warnings.filter((warning) => !isShownWithAction(warning, changed))}
        family="warn"
        onGo={onGo}
      />
      {changed.length === 0 ? null : (
        <p className="border-t border-line pt-2 font-medium figures">
          {t('impact', { started: tasksStarted, restarted: tasksRestarted, stopped: tasksStopped })}
        </p>
      )}
    </div>
  );
}

function UnchangedList({ actions }: { readonly actions: readonly PlanAction[] }) {
  const t = useTranslations('plan');
  return (
    <details className="text-xs text-muted">
      <summary className="inline-block rounded-sm underline-offset-2 hover:underline">
        {t('unchanged', { count: actions.length })}
      </summary>
      <ul className="mt-1 ml-5 space-y-0.5">
        {actions.map(({ kind, name }) => (
          <li key={`${kind} ${name}`}>
            {t(`kind.${kind}`)} <code className="text-text">{name}</code>
          </li>
        ))}
      </ul>
    </details>
  );
}
