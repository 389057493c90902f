'use client';

import { useTranslations } from 'use-intl';

import { crashLoopOf, isEnded } from '@skep/reasons';

import { NextStep } from '../../components/cluster/findings.tsx';
import { useCrashLoopExplanation, useTaskExplanation } from '../../components/cluster/use-explanations.ts';
import { useNow } from '../../live/clock.ts';
import type { TaskRow } from '../../live/rows.ts';
import { taskHref } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { CopyButton } from '../../ui/controls/copy.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { useExitNotes } from './exit-notes.ts';
import { LastLines } from './last-lines.tsx';
import { Placement } from './placement.tsx';
import { Remedies, isVolumeReason } from './remedies.tsx';

/** Shows a task's exit code with its meaning, and its last log lines. */
function Evidence({ task }: { readonly task: TaskRow }) {
  const t = useTranslations('task');
  const notes = useExitNotes()(task);
  const { container, reason } = task.status;
  const code = container?.exitCode;
  // The headline of a plain exit already has the code.
  const isCodeShown = reason === undefined || reason.code === 'run.exit';
  return (
    <>
      {code === undefined || (isCodeShown && notes.length === 0) ? null : (
        <p className="figures">
          {t('exitCode', { code: String(code) })}
          {notes.map((note) => (
            <span key={note} className="text-muted">
              {' '}
              · {note}
            </span>
          ))}
        </p>
      )}
      {isEnded(task) ? <LastLines task={task} /> : null}
    </>
  );
}

/** Shows why a task cannot be placed, or how it ended. `command` is the one that the banner already shows. */
export function TaskEvidence({
  task,
  command,
}: {
  readonly task: TaskRow;
  readonly command: string | undefined;
}) {
  return (
    <>
      {isVolumeReason(task.status.reason?.code) ? null : (
        <Placement key={task.id} task={task} command={command} />
      )}
      <Evidence task={task} />
    </>
  );
}

/** Banner that explains a task's failure, with the engine's raw error in a disclosure. */
export function WhyCard({ task, isBad }: { readonly task: TaskRow; readonly isBad: boolean }) {
  const t = useTranslations('task');
  const why = useTaskExplanation()(task);
  const { err, message } = task.status;
  const raw = [message, err].filter((text) => text !== undefined && text !== '').join('\n');
  return (
    <Banner tone={isBad ? 'bad' : 'warn'} actions={<Remedies task={task} />}>
      <h2 className="text-md font-semibold break-words">{why.headline}</h2>
      <NextStep why={why} />
      <TaskEvidence task={task} command={why.command} />
      <details className="mt-2">
        <summary className="inline-block rounded-sm text-xs text-muted underline-offset-2 hover:underline">
          {t('raw')}
        </summary>
        <div className="mt-1 flex items-start gap-1">
          <pre className="min-w-0 flex-1 break-words whitespace-pre-wrap">{raw}</pre>
          <CopyButton text={raw} />
        </div>
      </details>
    </Banner>
  );
}

interface LoopCardProps {
  /** The slot's newest task. */
  readonly task: TaskRow;
  /** The previous task, if it is still retained. */
  readonly last: TaskRow | undefined;
}

/** Banner for a running or pending task whose slot is in a crash loop. */
export function LoopCard({ task, last }: LoopCardProps) {
  const t = useTranslations('task');
  const loopWhy = useCrashLoopExplanation();
  const loop = crashLoopOf(task, useNow(5_000));
  if (loop === undefined) {
    return null;
  }
  const why = loopWhy(loop, task.serviceName);
  return (
    <Banner
      tone="bad"
      actions={last === undefined ? null : <LinkButton href={taskHref(last)}>{t('lastAttempt')}</LinkButton>}
    >
      <h2 className="text-md font-semibold break-words">{why.headline}</h2>
      <NextStep why={why} />
      {last === undefined ? null : <LastLines task={last} />}
    </Banner>
  );
}
