'use client';

import { useId, useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { useMutation, type Mutation } from '../../api/use-request.ts';
import { Button } from '../controls/button.tsx';
import { CliEquivalent } from '../controls/cli-equivalent.tsx';
import { TextField } from '../controls/field.tsx';
import { Form } from '../controls/form.tsx';
import { ProblemScope } from '../controls/problem-scope.tsx';
import { InlineProblem } from '../status/problem.tsx';
import { Dialog, type DialogProps } from './dialog.tsx';

interface SharedProps extends Pick<DialogProps, 'title' | 'description' | 'width' | 'isModal' | 'isDirty'> {
  /** The label of the confirm button. */
  readonly confirm: string;
  readonly cancel?: string | undefined;
  readonly tone?: 'primary' | 'danger';
  /** Why the user cannot confirm yet. */
  readonly blocked?: string | undefined;
  readonly onClose: () => void;
  readonly children?: ReactNode;
}

interface ConfirmDialogProps extends SharedProps, Pick<DialogProps, 'isSubmitted'> {
  readonly busy?: boolean;
  /** A click handler, or the id of the form that the confirm button submits. */
  readonly onConfirm: (() => void) | { readonly form: string };
}

export function ConfirmDialog(props: ConfirmDialogProps) {
  const { confirm, cancel, tone = 'primary', blocked, busy = false, onConfirm, children, ...dialog } = props;
  const t = useTranslations('common');
  const trigger = 'form' in onConfirm ? { type: 'submit' as const, ...onConfirm } : { onClick: onConfirm };
  return (
    <Dialog
      {...dialog}
      footer={
        <>
          <Button onClick={dialog.onClose}>{cancel ?? t('cancel')}</Button>
          <Button tone={tone} busy={busy} blocked={blocked} {...trigger}>
            {confirm}
          </Button>
        </>
      }
    >
      {children}
    </Dialog>
  );
}

export interface ActionDialogProps extends SharedProps {
  /** A function closes the dialog when it succeeds. */
  readonly action: Pick<Mutation<[], unknown>, 'run' | 'isBusy' | 'error'> | (() => unknown);
  /** Enter in a field confirms. */
  readonly isForm?: boolean;
  /** A name that the user must type first, for actions that lose data. */
  readonly typeName?: string | undefined;
  readonly command?: string;
  /** The error of a dry run, which the fields show like that of the action. */
  readonly planError?: unknown;
}

/** The content of a long dialog scrolls, so an error at its end could be out of view. */
function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: 'nearest' });
}

/** A dialog that runs one action and shows its error at its field, or else below the content. */
export function ActionDialog(props: ActionDialogProps) {
  const { action: given, isForm = false, typeName, command, planError, children, ...dialog } = props;
  const t = useTranslations('common');
  const closing = useMutation(async () => {
    await (typeof given === 'function' && given());
    dialog.onClose();
  });
  const action = typeof given === 'function' ? closing : given;
  const form = useId();
  const [typed, setTyped] = useState('');
  const blocked =
    dialog.blocked ?? (typeName === undefined || typed === typeName ? undefined : t('nameRequired'));
  const [isSent, setSent] = useState(false);
  const run = () => {
    setSent(true);
    void action.run();
  };
  const body = { className: 'space-y-4', onChange: () => setSent(false) };
  const content = (
    <>
      {children}
      {typeName === undefined ? null : (
        <TextField
          label={t.rich('typeToConfirm', { name: typeName, code: (chunks) => <code>{chunks}</code> })}
          mono
          data-confirmation=""
          value={typed}
          onChange={setTyped}
        />
      )}
      {action.error === undefined ? null : (
        <div ref={reveal} className="scroll-mb-4 empty:hidden">
          <InlineProblem error={action.error} />
        </div>
      )}
      {command === undefined ? null : <CliEquivalent command={command} />}
    </>
  );
  return (
    <ConfirmDialog
      {...dialog}
      isSubmitted={isSent && action.error === undefined}
      busy={action.isBusy}
      blocked={blocked}
      onConfirm={isForm ? { form } : run}
    >
      {isForm ? (
        <Form
          id={form}
          {...body}
          error={action.error ?? planError}
          canSubmit={blocked === undefined}
          onSubmit={run}
        >
          {content}
        </Form>
      ) : (
        <div {...body}>
          <ProblemScope error={action.error ?? planError}>{content}</ProblemScope>
        </div>
      )}
    </ConfirmDialog>
  );
}
